package paycmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"

	"raftbank/api"
	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
)

// TransferOf converts a result for printing.
func TransferOf(r client.Result) report.Transfer {
	t := report.Transfer{ID: r.Transfer.ID.String(), Kind: r.Kind, Outcome: r.Outcome, Detail: r.Detail, LatencyUs: r.Latency.Microseconds()}
	if r.Transfer.From != 0 { // a tombstone, which only blocks an id, has no accounts
		t.From, t.To, t.Amount = r.Transfer.From.String(), r.Transfer.To.String(), r.Transfer.Amount.String()
	}
	if t.All = r.Transfer.All; t.All && r.Transfer.Amount.IsZero() {
		t.Amount = "all"
	}
	if !r.RefundOf.IsZero() {
		t.RefundOf = r.RefundOf.String()
	}
	t.Steps, t.TextDiffers, t.Stored = foldSteps(r.Steps), r.TextDiffers, r.StoredNote
	t.CommittedAt, t.EffectiveDate, t.Overdraw = r.CommittedAt, r.Transfer.EffectiveDate, r.Transfer.Overdraw
	t.Forced = r.Transfer.Force
	if !r.Applied.IsZero() && r.Applied != r.Transfer.Amount {
		t.Amount, t.Requested = r.Applied.String(), r.Transfer.Amount.String()
	}
	if !r.Already.IsZero() {
		t.AlreadyNs = r.Already.UnixNano()
	}
	switch r.Outcome {
	case client.Committed:
		if when := r.When(); when != "" {
			t.Detail = "already committed on " + when + "; this command moved nothing"
		}
		return t
	case client.Aborted:
		t.Reason, t.Detail = r.Reason, r.Why()
		if r.Reason == client.ReasonRefundExceeded {
			t.Refundable = r.Available.String()
		} else if !r.Available.IsZero() || r.Reason == client.ReasonInsufficientFunds {
			t.Available = r.Available.String()
		}
		t.Error = &client.Error{Code: client.CodeRefused, Message: t.Detail, ID: t.ID, Detail: r.ReasonIn(client.Account.String, client.Amount.String)}
		t.Error.Hint = termsHint(&r)
		return t
	}
	t.Error = exit.From(r.Err()).Err
	if r.Outcome == client.Unknown && !r.Unfit() {
		t.Error.Message, t.Error.Hint = "outcome unknown: the transfer may or may not have been applied", cmp.Or(r.Hint, "to find out, run: raftbank resolve "+t.ID)
		if r.Cause == client.CauseDamaged {
			t.Error.Message = "outcome unknown: " + r.Detail
		}
	}
	return t
}

// withOtherReference adds err to the report of a committed transfer, if it is
// client.ErrReferenceDiffers.
func withOtherReference(t report.Transfer, err error) report.Transfer {
	if errors.Is(err, client.ErrReferenceDiffers) {
		t.Error = exit.From(err).Err
	}
	return t
}

// printTransfer writes one outcome and returns the error that goes with it.
func printTransfer(a *app.App, t report.Transfer) error {
	noteResult(a, strings.ToUpper(string(t.Outcome)), &t)
	var end *exit.Error
	if t.Error != nil {
		a.Advise(t.Error)
		end = exit.Wrap(t.Error)
		if a.Interrupted() && end.Code != exit.Refused { // the outcome is still printed
			end.Code = exit.Interrupted
		}
	}
	switch {
	case a.Format.IsJSON():
		if err := a.Print(&t); err != nil { // the exit code still reports the transfer's outcome
			a.Tellf("%v. Transfer %s: %s", err, t.ID, t.Outcome)
		}
	case a.Format != output.Table:
		var rows [][]string
		for _, p := range payments(&t) {
			rows = append(rows, []string{t.ID, p.From, p.To, a.Decimals(p.Amount, client.Currency(p.Currency)), string(t.Kind), string(t.Outcome), string(t.Reason), fmt.Sprint(t.LatencyUs), t.SentID, t.RefundOf})
		}
		a.Grid(a.Out, "id >from >to #amount kind outcome reason #latency_us sent_id refund_of", "", rows)
		if t.Error == nil && t.Detail != "" || t.Outcome == client.Unknown {
			a.Notef("%s", t.Detail)
		}
	default:
		outcomeText(a, a.Out, t)
	}
	warnOtherText(a, &t)
	if end == nil {
		return nil
	}
	end.Printed = a.Format.IsJSON() || a.Format == output.Table && t.Outcome == client.Aborted
	return end
}

// noteResult passes an outcome to the demo's page Consensus.
func noteResult(a *app.App, verdict string, t *report.Transfer) {
	if a.NoteResult == nil {
		return
	}
	text := verdict + "  " + strings.Join(partTexts(a, payments(t)), ", ")
	switch {
	case t.Reason != "":
		text += " (" + human.Words(string(t.Reason)) + ")"
	case t.AlreadyNs != 0:
		text = "already " + text
	}
	a.NoteResult(strings.TrimSpace(text))
}

// warnOtherText says that the text of a retry was not stored.
func warnOtherText(a *app.App, t *report.Transfer) {
	if !t.TextDiffers || t.Error != nil || a.Format.IsJSON() {
		return
	}
	const warning = "warning: this id already has another reference, date or metadata, which is kept"
	if t.Stored == nil || t.Stored.Reference == "" {
		a.Tellf(warning)
		return
	}
	a.Tellf("%s: reference %q", warning, t.Stored.Reference)
}

// outcomeText prints a transfer's votes, outcome and reason in the table format.
func outcomeText(a *app.App, w io.Writer, t report.Transfer) {
	if t.Outcome == client.Committed && t.AlreadyNs != 0 {
		_, _ = fmt.Fprintf(w, "  already %s at %s, this request moved no money\n", a.Style().Color("COMMITTED"), a.ClockText(t.AlreadyNs))
		if t.All {
			_, _ = fmt.Fprintf(w, "  the first request moved %s\n", a.Money(t.Amount, client.Currency(t.Currency)))
		}
		if t.RefundOf != "" {
			paymentLines(a, w, &t, headline{verdict: "the first request moved"})
		}
		if t.SentID != "" {
			_, _ = fmt.Fprintf(w, "  id %s\n", t.SentID)
		}
		return
	}
	if votes := votesText(t.Steps); votes != "" {
		_, _ = fmt.Fprintf(w, "  %s\n", votes)
	}
	id := t.ID
	short := a.IDs.Note(id)
	if a.Width() < 100 {
		id = short
	}
	verdict := string(t.Outcome)
	if t.Error != nil && t.Error.Code == client.CodeUnauthorised {
		verdict = t.Error.Code
	}
	paymentLines(a, w, &t, headline{verdict: strings.ToUpper(verdict), right: cmp.Or(t.SentID, id) + "  " + human.Millis(float64(t.LatencyUs))})
	switch {
	case t.Outcome == client.Aborted:
		_, _ = fmt.Fprintf(w, "  %s. Nothing moved\n", t.Detail)
		if t.Error != nil && t.Error.Hint != "" {
			_, _ = fmt.Fprintf(w, "  %s\n", t.Error.Hint)
		}
	case t.Outcome == client.Committed && (t.EffectiveDate != "" || t.Overdraw || t.Forced):
		_, _ = fmt.Fprintf(w, "  %s\n", termsText(t.EffectiveDate, t.Overdraw, t.Forced))
	case t.Outcome == client.Unknown && t.Detail != "":
		_, _ = fmt.Fprintf(w, "  %s\n", t.Detail)
	}
}

// votes has the text of each step that is a vote. The reason for a NO is printed with the outcome.
var votes = map[api.StepKind]string{api.StepVotedYes: "voted YES", api.StepVotedNo: "voted NO"}

// votesText says how the shards voted and when: "C2 voted YES after 2.0 ms, C1 after 2.2 ms".
func votesText(steps []report.Step) string {
	var parts []string
	last := ""
	for _, s := range steps {
		vote, ok := votes[api.StepKind(s.Kind)]
		if !ok {
			continue
		}
		text := s.Actor + " " + vote
		if vote == last {
			text = s.Actor
		}
		last = vote
		parts = append(parts, text+" after "+human.Millis(float64(s.AtUs)))
	}
	return strings.Join(parts, ", ")
}

// stepsShown is how many steps foldSteps keeps of a long run. A client that retries for seconds
// would otherwise flood the output.
const stepsShown = 3

// foldSteps shortens each long run of equal steps to its first stepsShown, followed by "repeated N
// more times" with the time of the last one. Sends to different servers count as equal.
func foldSteps(steps []api.Step) []report.Step {
	sort := func(s api.Step) api.Step {
		s.At = 0
		if s.Kind == api.StepSent {
			s.Text = "" // it names the server
		}
		return s
	}
	var folded []report.Step
	for i := 0; i < len(steps); {
		end := i + 1
		for end < len(steps) && sort(steps[end]) == sort(steps[i]) {
			end++
		}
		shown := end
		if end-i > stepsShown+1 {
			shown = i + stepsShown
		}
		for _, s := range steps[i:shown] {
			folded = append(folded, report.Step{AtUs: s.At.Microseconds(), Actor: s.Actor, Text: s.Text, Kind: string(s.Kind)})
		}
		if more := end - shown; more > 0 {
			folded = append(folded, report.Step{AtUs: steps[end-1].At.Microseconds(), Actor: steps[i].Actor, Times: more,
				Text: fmt.Sprintf("repeated %d more times", more)})
		}
		i = end
	}
	return folded
}
