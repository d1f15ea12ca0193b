package paycmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/lists"
	"raftbank/internal/frontend/report"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/human"
	"raftbank/internal/text/safetext"
)

// NewGetTransferCmd builds the command get-transfer.
func NewGetTransferCmd(a *app.App) *cobra.Command {
	cmd := a.NewCommand("get-transfer ID", "Show a transfer, its outcome and its timeline",
		"The outcome comes from the leaders of the clusters. The timeline merges the log entries of all servers and lists which servers "+
			"have applied each entry. Entries of different clusters are ordered by their leaders' clocks.\n\n"+
			"A payment is shown with its refunds and what is left of each part, and a refund with its payment.\n\n"+
			lineIDHelp+
			"The command changes nothing. To settle a transfer that is in doubt, use raftbank resolve.\n\n"+
			"Exit codes: 0 the transfer was found, whatever its outcome; 3 no cluster knows the id; 4 a cluster that may know it did not answer.",
		func(ctx context.Context, args []string) error { return runGetTransfer(ctx, a, args[0]) })
	cmd.Aliases = []string{"explain"}
	return cmd
}

// transferRecord is the result of get-transfer: the leaders' record of a transfer, and the entries
// that each server has applied for it.
type transferRecord struct {
	client.TransferRecord
	opsapi.Explain
	report.Refunds
	SentID string         `json:"sent_id,omitempty"` // as in report.Transfer
	UUID   string         `json:"uuid,omitempty"`    // the key as a UUID, unless a text id is stored
	Total  []client.Money `json:"total,omitempty"`   // of a payment that is not aborted
	trace  *bank.Trace
	shown  report.Transfer // with the names of accounts
}

// runGetTransfer looks up a transfer by its id and prints it.
func runGetTransfer(ctx context.Context, a *app.App, word string) error {
	v := transferRecord{ID: word}
	id, err := a.KnownID("transfer", word)
	if err != nil {
		return a.Answer(&v, &v.Error, mayBeLineID(err, word), nil)
	}
	hold := ""
	v, err = app.Ask(ctx, a, func(c app.Backend) (transferRecord, error) {
		t, err := bank.New(c, nil).TraceID(ctx, app.Operator, bank.ID{Text: word, Key: id})
		if found, err := client.ParseID(t.Record.ID); err == nil {
			id = found
		}
		if t.Record.Outcome == client.NotFound {
			hold = app.HoldStatus(ctx, c, word, id)
		}
		if t.Record.Outcome == client.Aborted && !bank.SomeAreSilent(t.Record.Shards) {
			tellRetry(ctx, a, c, id)
		}
		return recordOf(&t), err
	})
	v.ID, v.SentID = id.String(), sentID(word, id)
	typed := cmp.Or(v.SentID, v.ID)
	switch {
	case err != nil:
	case v.Error != nil:
		err = v.Error
	case v.trace.AdjustedHold() != "":
		err = exit.Errorf(client.CodeRefused, "%s is an adjustment of a hold, not a transfer", typed).Hint("run: raftbank hold show %s", v.trace.AdjustedHold())
	case hold != "":
		err = holdInstead(word, hold)
	case v.Outcome == client.NotFound:
		hint := "to make sure that it is never applied, run: raftbank cancel " + cmdline.Word(typed)
		if v.SentID != "" { // it may be a part of an id, or a word of a reference
			hint = "to search ids, references and metadata, run: raftbank find " + cmdline.Word(typed) + "; " + hint
		}
		err = exit.Errorf(client.CodeRefused, "no cluster knows transfer %s, but it may still arrive", typed).Hint("%s", hint)
	}
	if err != nil {
		e := exit.From(err)
		e.Err.ID, err = v.ID, e
	}
	if len(v.Events) == 0 {
		return a.Answer(&v, &v.Error, err, nil)
	}
	return a.Answer(&v, &v.Error, err, func(w io.Writer) { recordTable(a, w, v) })
}

// recordOf converts a trace for printing.
func recordOf(t *bank.Trace) transferRecord {
	v := transferRecord{TransferRecord: t.Record, Explain: t.Logs, Refunds: refundsOf(t), Total: t.Total, trace: t}
	if len(t.Parts) > 0 { // otherwise no note is stored, even for a text id
		note := client.ParseNote(t.Record.Text)
		v.UUID = note.UUID(t.Record.ID)
	}
	v.shown = report.Transfer{Parts: reportParts(t.Parts), Total: t.Total}
	if len(t.Parts) == 1 {
		v.shown.Parts[0].Amount = v.Amount // which can be "all", or unknown
	}
	return v
}

// partRows returns a row of get-transfer for each part of the payment.
func partRows(a *app.App, v *transferRecord) (rows []lists.Row) {
	total := totalColumn(a, v.Total)
	for i, p := range payments(&v.shown) {
		currency := client.Currency(p.Currency)
		row := lists.Row{"cluster": "bank", "kind": string(v.Kind), "outcome": string(v.Outcome), "reason": string(v.Reason),
			"from": p.From, "to": p.To, "amount": a.Decimals(p.Amount, currency), "currency": p.Currency, "total": total(currency),
			"key": v.ID, "uuid": v.UUID, "sent_id": v.trace.SentID, "hold": v.Hold, "refund_of": v.RefundOf}
		if i < len(v.Refundable) {
			row["refundable"] = a.Decimals(v.Refundable[i].String(), currency)
		}
		rows = append(rows, row.WithDetails(&v.trace.Details))
	}
	return rows
}

// recordTable prints the transfer, and a row for each of its events. The times come from the
// leaders' clocks and are only for display. Except in the table format, the first rows are the
// transfer's parts and refunds.
func recordTable(a *app.App, w io.Writer, v transferRecord) {
	var rows [][]string
	columns := lists.Timeline
	first := v.Events[0].TimeNs
	if a.Format != output.Table {
		columns = lists.Lookup
		for _, row := range append(partRows(a, &v), refundRows(a, &v)...) {
			rows = append(rows, columns.Cells(row))
		}
	} else {
		h := headline{verdict: strings.ToUpper(string(v.Outcome)), right: cmp.Or(v.SentID, v.ID)}
		if v.Reason != "" {
			h.suffix = "  " + human.Words(string(v.Reason))
		}
		paymentLines(a, w, &v.shown, h)
		_, _ = fmt.Fprintf(w, "  first seen at %s%s\n", a.ClockText(first), lists.ByActor(v.Actor))
		if terms := termsText(v.EffectiveDate, v.Overdraw, v.Forced); terms != "" {
			_, _ = fmt.Fprintf(w, "  %s\n", terms)
		}
		for _, c := range v.trace.Conditions {
			_, _ = fmt.Fprintf(w, "  %s\n", conditionText(a, c))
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
		refundLines(a, w, v.shown.Parts, &v.Refunds)
	}
	for _, e := range v.Events {
		after := fmt.Sprint((e.TimeNs - first) / 1000)
		rows = append(rows, columns.Cells(lists.Row{"after_us": after, "cluster": e.Cluster, "index": fmt.Sprint(e.Index), "term": fmt.Sprint(e.Term),
			"kind": e.Kind, "outcome": e.Outcome, "reason": e.Reason, "servers": human.Ranges(e.Servers)}))
	}
	a.Grid(w, columns.String(), "term", rows)
	for _, other := range v.trace.Others {
		a.Tellf("warning: the id is ambiguous: another payment has committed under it: %s", strings.Join(partTexts(a, reportParts(other)), ", "))
	}
	if v.RefundsUnknown {
		a.Notef("the payment's refunds are not shown, because a cluster is unavailable")
	}
	for _, gap := range v.gaps() {
		a.Notef("%s", gap)
	}
	if v.Outcome == client.Undecided {
		a.Notef("the transfer is not finished yet; to settle it, run: %s", a.Command("resolve %s", cmdline.Word(cmp.Or(v.SentID, v.ID))))
	}
}

// gaps says why clusters and servers are missing from the record. It gives each reason once.
func (v *transferRecord) gaps() (notes []string) {
	for _, s := range v.Shards {
		if !s.Up {
			notes = append(notes, v.TransferRecord.Obstacles.Explain(s.Cluster, "did not answer"))
		}
	}
	var down []int
	for _, s := range v.Servers {
		obstacle := v.Explain.Obstacles[s.Server]
		switch {
		case s.Up:
		case obstacle == "":
			down = append(down, s.Server)
		case !slices.Contains(notes, obstacle):
			notes = append(notes, obstacle)
		}
	}
	if len(down) > 0 {
		notes = append(notes, human.Servers(down)+" did not answer")
	}
	return notes
}
