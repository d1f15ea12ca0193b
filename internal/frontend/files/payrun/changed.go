package payrun

// This file reports lines whose ids belong to other transfers.

import (
	"context"
	"fmt"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/text/human"
)

// noteChanged records that the bank has another transfer under a line's id.
func (r *Run) noteChanged(p *line, other *client.Result) {
	p.changed = other.Outcome != ""
	if t := &other.Transfer; t.From != 0 && t.From == p.transfer.To && t.To == p.transfer.From && t.Amount == p.transfer.Amount {
		r.plan.swapped++
	}
	r.plan.changed.Add(p.Line, r.describeChange(p, other))
}

// describeChange says how a line differs from the transfer that the bank has in its place.
func (r *Run) describeChange(p *line, other *client.Result) string {
	was, how, terms := "another transfer", "not finished", ""
	if t := other.Transfer; t.From != 0 {
		was = r.describeStored(p, &t)
		terms = termsBeside(&p.transfer, &t)
	}
	if other.Outcome != "" {
		how = string(other.Outcome)
	}
	if when := other.When(); when != "" {
		how += " on " + when
	}
	if p.attempt.Number > 0 && other.Outcome != client.Aborted {
		how += " as a retry"
	}
	is := p.Amount.String()
	if p.named && !p.missing() {
		is = r.host.Money(p.transfer.Amount.String(), p.transfer.Currency)
	}
	return fmt.Sprintf("was %s, %s; now it is %s", was, how, human.Transfer(p.From, p.To, is)+terms)
}

// describeStored returns a transfer of the bank in the form of a line.
func (r *Run) describeStored(p *line, t *client.Transfer) string {
	if !p.named && t.Currency == "" {
		return human.Transfer(t.From.String(), t.To.String(), t.Amount.String()) + termsBeside(t, &p.transfer)
	}
	names := r.bank.client.Names(context.Background(), t.From, t.To)
	return human.Transfer(names[t.From], names[t.To], r.host.Money(t.Amount.String(), t.Currency)) + termsBeside(t, &p.transfer)
}

// directionHint says what to do about lines that were sent in the opposite direction.
func (r *Run) directionHint() string {
	letters := map[string]string{}
	for _, c := range r.file.Columns {
		letters[c.Role] = c.Letter
	}
	if letters["payer"] == "" {
		return "restore the payer and the payee of those lines"
	}
	return fmt.Sprintf("if the file is unchanged, an earlier release read its header the other way round. To take those payments back, "+
		"run raftbank reverse --file with the same batch and --columns from=%s,to=%s. Then pay the file as a new batch", letters["payee"], letters["payer"])
}

// refuseChanged returns the error for lines whose ids belong to other transfers.
func (r *Run) refuseChanged(ctx context.Context) error {
	n := r.plan.changed.Count
	r.summary.BadLines = ProblemLines(r.o.Name, r.plan.changed.First)
	if r.onlyRetries() {
		return exit.Usagef("%s of %s: another version of the line is being paid; nothing was sent", human.Plural(n, "line"), r.o.Name).
			Hint("wait until the bank has decided it, then run: %s", r.resumeCommand())
	}
	if r.isCasual() && (r.plan.swapped < n || r.file.Columns == nil) {
		return r.refuseEdited()
	}
	if r.plan.swapped == n {
		return exit.Usagef("%s differs from what batch %s sent: %s went in the opposite direction; nothing was sent", r.o.Name, r.batch.Name, human.Plural(n, "line")).
			Hint("%s", r.directionHint())
	}
	if r.numbering == byGlobalID {
		return exit.Usagef("%s of %s: the bank already has another transfer with that id; nothing was sent", human.Plural(n, "line"), r.o.Name).
			Hint("give new payments new ids, or omit --global-ids if the ids only number the rows")
	}
	restore := "restore the original lines in their original order, and add new lines at the end"
	if r.numbering.usesColumn() {
		restore = "restore the original lines, and give new lines new ids"
	}
	restore += r.skippedAdvice()
	recent, _ := r.bank.files.HasRetryIDs(ctx, r.batch) // after an error, the advice is only longer
	if !recent && r.file.Columns != nil && r.file.Sheet == "" && !r.o.PayerGiven && r.numbering == byPlace {
		restore += ". If the file is unchanged, raftbank 0.2.0 may have paid it without regard to its header: check those payments"
	}
	return exit.Usagef("%s differs from what batch %s sent in %s; nothing was sent", r.o.Name, r.batch.Name, human.Plural(n, "line")).
		Steps(restore, r.correctionAdvice(), "to "+r.payAgain())
}

// skippedAdvice is for a batch that left out invalid lines, which kept their positions. A file in which
// those have been turned into comments does not match it.
func (r *Run) skippedAdvice() string {
	if !r.numberingsDiffer() || r.file.Columns != nil {
		return ""
	}
	return ". If the batch ran with --on-error=skip, replace each line that it skipped with 1,2,0"
}
