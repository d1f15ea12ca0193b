package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
	"raftbank/internal/text/safetext"
)

func newGetTransferCmd(a *App) *cobra.Command {
	cmd := a.newCommand("get-transfer ID", "Show a transfer, its outcome and its timeline",
		"The outcome comes from the leaders of the clusters. The timeline merges the log entries of all servers and lists which servers "+
			"have applied each entry. Entries of different clusters are ordered by their leaders' clocks.\n\n"+
			"A payment is shown with its refunds and what is left of each part, and a refund with its payment.\n\n"+
			"The command changes nothing. To settle a transfer that is in doubt, use raftbank resolve.\n\n"+
			"Exit codes: 0 the transfer was found, whatever its outcome; 3 no cluster knows the id; 4 a cluster that may know it did not answer.",
		func(ctx context.Context, args []string) error { return a.runGetTransfer(ctx, args[0]) })
	cmd.Aliases = []string{"explain"}
	return cmd
}

// transferRecord is what the leaders know, and what every server has applied.
type transferRecord struct {
	client.TransferRecord
	client.Explain
	report.Refunds
	SentID string          `json:"sent_id,omitempty"` // as in report.Transfer
	Total  []client.Money  `json:"total,omitempty"`   // of a payment that is not aborted
	others [][]report.Part // the parts of Others, with the names of accounts
	shown  report.Transfer // with the names of accounts
}

// runGetTransfer prints what the bank knows under an id.
func (a *App) runGetTransfer(ctx context.Context, word string) error {
	v := transferRecord{TransferRecord: client.TransferRecord{ID: word}}
	id, err := a.knownID("transfer", word)
	if err != nil {
		return a.answer(&v, &v.Error, err, nil)
	}
	hold := ""
	v, err = ask(ctx, a, func(c backend) (transferRecord, error) {
		v, err := lookAtTransfer(ctx, c, id)
		if v.Outcome == client.NotFound {
			hold = holdStatus(ctx, c, word, id)
		}
		return v, err
	})
	v.ID, v.SentID = id.String(), sentID(word, id)
	typed := cmp.Or(v.SentID, v.ID)
	switch {
	case err != nil:
	case v.Error != nil:
		err = v.Error
	case hold != "":
		err = holdInstead(word, hold)
	case v.Outcome == client.NotFound:
		hint := "to make sure that it is never applied, run: raftbank cancel " + typed
		if v.SentID != "" { // it may be a part of an id, or a word of a reference
			hint = "to search ids, references and metadata, run: raftbank find " + typed + "; " + hint
		}
		err = exit.Errorf(client.CodeRefused, "no cluster knows transfer %s, but it may still arrive", typed).Hint("%s", hint)
	}
	if err != nil {
		e := exit.From(err)
		e.Err.ID, err = v.ID, e
	}
	if len(v.Events) == 0 {
		return a.answer(&v, &v.Error, err, nil)
	}
	return a.answer(&v, &v.Error, err, func(w io.Writer) { a.recordTable(w, v) })
}

// lookAtTransfer asks the leaders and all servers, at the same time.
func lookAtTransfer(ctx context.Context, c backend, id client.ID) (v transferRecord, err error) {
	var wg sync.WaitGroup
	wg.Go(func() { v.Explain, _ = c.Explain(ctx, id) }) // a closed client shows at the other question
	v.TransferRecord, err = c.GetTransfer(ctx, id)
	wg.Wait()
	for _, s := range v.Shards {
		for _, e := range s.Entries { // as in resolve: placing a hold commits no payment
			switch e.Kind {
			case "hold":
				v.Outcome = "held"
			case "hold-end":
				v.Outcome = "ended"
			}
		}
	}
	v.Refunds = refundsOf(ctx, c, id, &v.TransferRecord)
	code := ""
	for _, s := range v.Servers {
		for _, e := range s.Entries {
			if v.From == "" { // no leader has told; a server may know
				v.From, v.To, v.Amount = e.From, e.To, e.Amount
			}
			if e.From == v.From && e.To == v.To {
				code = e.Currency
			}
		}
	}
	if v.Outcome == client.Committed || v.Outcome == client.Undecided {
		v.Total = client.TotalOf(v.Parts)
	}
	v.shown = report.Transfer{From: v.From, To: v.To, Amount: v.Amount, Currency: code, Total: v.Total}
	texts := []*string{&v.shown.From, &v.shown.To}
	for _, p := range v.Parts {
		v.shown.Parts = append(v.shown.Parts, report.Part{From: p.From.String(), To: p.To.String(), Amount: p.Amount.String(), Currency: string(p.Currency)})
	}
	if len(v.Parts) == 1 {
		v.shown.Parts[0].Amount = v.Amount // which can be "all"
	}
	for i := range v.shown.Parts {
		texts = append(texts, &v.shown.Parts[i].From, &v.shown.Parts[i].To)
	}
	for _, other := range v.Others {
		v.others = append(v.others, reportParts(bank.New(c, nil).NamedParts(ctx, other.Parts)))
	}
	if err == nil {
		named(ctx, c, texts...)
	}
	return v, err
}

// recordTable prints the transfer, and a row for each change of it. Times are the leaders' clocks, for display alone. In plain the
// first rows are its payments, with bank as cluster.
func (a *App) recordTable(w io.Writer, v transferRecord) {
	var rows [][]string
	columns := ">after_us cluster #index #term kind >from >to #amount outcome reason servers"
	first := v.Events[0].TimeNs
	if a.Format != output.Table {
		columns += " #refundable refund refund_of #total key effective_date overdraw"
		total, overdraw := a.totalColumn(v.Total), ""
		if v.Overdraw {
			overdraw = "true"
		}
		for i, p := range payments(&v.shown) {
			left := ""
			if i < len(v.Refundable) {
				left = a.decimals(v.Refundable[i].String(), client.Currency(p.Currency))
			}
			rows = append(rows, []string{"", "bank", "", "", string(v.Kind), p.From, p.To, a.decimals(p.Amount, client.Currency(p.Currency)), string(v.Outcome), string(v.Reason), "",
				left, "", v.RefundOf, total(client.Currency(p.Currency)), v.ID, v.EffectiveDate, overdraw})
		}
		rows = append(rows, a.refundRows(&v)...)
	} else {
		h := headline{verdict: strings.ToUpper(string(v.Outcome)), right: cmp.Or(v.SentID, v.ID)}
		if v.Reason != "" {
			h.suffix = "  " + human.Words(string(v.Reason))
		}
		a.paymentLines(w, &v.shown, h)
		_, _ = fmt.Fprintf(w, "  first seen at %s\n", a.clockText(first))
		if terms := termsText(v.EffectiveDate, v.Overdraw); terms != "" {
			_, _ = fmt.Fprintf(w, "  %s\n", terms)
		}
		if v.Hold != "" {
			_, _ = fmt.Fprintf(w, "  paid out of hold %s\n", v.Hold)
		}
		if note := client.ParseNote(v.Text); note.Reference != "" {
			_, _ = fmt.Fprintf(w, "  %s\n", safetext.Escape(note.Reference))
		}
		if v.RefundOf != "" {
			_, _ = fmt.Fprintf(w, "  refund of %s\n", v.RefundOf)
		}
		a.refundLines(w, v.shown.Parts, &v.Refunds)
	}
	for _, e := range v.Events {
		after := fmt.Sprint((e.TimeNs - first) / 1000)
		if a.Format == output.Table {
			after = human.Millis(float64(e.TimeNs-first) / 1000)
		}
		row := []string{after, e.Cluster, fmt.Sprint(e.Index), fmt.Sprint(e.Term), e.Kind, "", "", "", e.Outcome, e.Reason, human.Ranges(e.Servers), "", "", "", "", "", "", ""}
		rows = append(rows, row[:len(strings.Fields(columns))])
	}
	a.grid(w, columns, "term", rows)
	for _, other := range v.others {
		a.tellf("warning: the id is ambiguous: another payment has committed under it: %s", strings.Join(a.partTexts(other), ", "))
	}
	if v.RefundsUnknown {
		a.notef("the payment's refunds are not shown, because a cluster did not answer")
	}
	for _, s := range v.Shards {
		if !s.Up {
			a.notef("%s did not answer", s.Cluster)
		}
	}
	var down []int
	for _, s := range v.Servers {
		if !s.Up {
			down = append(down, s.Server)
		}
	}
	if len(down) > 0 {
		a.notef("%s did not answer", serversText(down))
	}
	if v.Outcome == client.Undecided {
		a.notef("the transfer is not finished yet; to settle it, run: %s", a.command("resolve %s", cmp.Or(v.SentID, v.ID)))
	}
}
