package payrun

// This file has the advice of a run that sends nothing. Refusals offer the steps in this order:
// continue the batch, retry its refused lines, correct a paid line, and pay everything again.

import (
	"cmp"
	"fmt"
	"strings"

	"raftbank/client"
)

// exposure is what a new batch with the same file would pay a second time.
type exposure struct {
	all  Totals // of the file's lines
	paid Totals // of what the bank has paid under their ids
	// vague says that lines may also have been paid under ids that the run does not know.
	vague bool

	// correctedLine is the first line that was paid with another amount or other terms, or 0.
	correctedLine    int
	correctedPayment client.ID
}

// notePaid adds a window's lines to the exposure, once they have been looked up.
func (r *Run) notePaid(lines []*line, known []client.Known) {
	e := &r.plan.exposure
	if e.all == nil {
		e.all, e.paid = Totals{}, Totals{}
	}
	for i, p := range lines {
		if p.refusal != nil && known[i].Other == nil {
			continue
		}
		amount, other := p.transfer.Amount.Big(), known[i].Other
		e.all.Add(r.currency(p), amount)
		switch {
		case p.isPaid():
			e.paid.Add(r.currency(p), amount)
		case other == nil || other.Outcome == client.Aborted:
		case other.Outcome != client.Committed || other.Transfer.From != p.transfer.From || other.Transfer.To != p.transfer.To:
			e.vague = true // that payment may be another line of the file
		default:
			if was := other.Transfer.Amount.Big(); was.Cmp(amount) < 0 {
				amount = was
			}
			e.paid.Add(r.currency(p), amount)
			if e.correctedLine == 0 {
				e.correctedLine, e.correctedPayment = p.Line, p.transfer.ID
			}
		}
	}
}

// continueOther is the advice for a user who may have meant another batch. The markers do not store
// its name, so no command can be printed. With "--batch NAME", a pasted one would begin a new batch.
const continueOther = "to continue that run, pass its name to --batch, and add --retry to pay the lines that it refused. " +
	"By default, a batch is named after its file. To check a name first, add --dry-run, which must report lines from earlier runs"

// correctionAdvice says how to correct a line that is paid. It names a payment only if this batch
// has made it, and no line seems to have moved.
func (r *Run) correctionAdvice() string {
	const advice = "to correct a line that is paid, transfer only the difference, or reverse its payment and transfer the right amount"
	e := &r.plan.exposure
	isOwn := r.plan.used.Count == 0 && !r.isVague()
	if e.correctedLine == 0 || !isOwn {
		return advice
	}
	return fmt.Sprintf("%s. To reverse line %d, run: %s", advice, e.correctedLine, r.host.ReverseCommand(e.correctedPayment))
}

// payAgain returns the advice to use newBatchCommand, without its leading "to".
func (r *Run) payAgain() string {
	what := "the whole file"
	if r.file.Retries > 0 {
		what = "every line without a retry_id"
	}
	return fmt.Sprintf("pay %s again%s, run: %s", what, r.paidTwice(), r.newBatchCommand())
}

// paidTwice returns a clause with the sum that a new batch would pay a second time, or "".
func (r *Run) paidTwice() string {
	// Only shared ids show that no earlier batch has paid the lines that this one has not.
	isComplete := r.numbering.isShared() || r.summary.AlreadyCommitted == r.summary.Total
	totals, pays := r.plan.exposure.paid, "pays"
	if !isComplete || r.isVague() {
		totals, pays = r.plan.exposure.all, "may pay up to"
	}
	if len(totals) == 0 || r.isPlayMoney() {
		return ""
	}
	var sums []string
	for _, t := range totals.List() {
		sums = append(sums, r.host.Money(t.Amount, client.Currency(t.Currency)))
	}
	if r.plan.doubts.undone.reversed != 0 { // the run does not know how much is still paid
		return fmt.Sprintf(", which pays %s and repeats any payment that has not been reversed", strings.Join(sums, " and "))
	}
	return fmt.Sprintf(", which %s %s a second time", pays, strings.Join(sums, " and "))
}

// isVague reports whether lines may have been paid under ids that the run does not know, or may no
// longer be paid.
func (r *Run) isVague() bool {
	g := &r.repeats
	otherRun := cmp.Or(g.named, g.samePayments, g.overtaken, g.namesake, g.copied.Ran, g.otherIDs)
	return r.plan.exposure.vague || r.plan.removed > 0 || r.plan.doubts.undone.reversed != 0 || !otherRun.IsZero()
}

// newBatchCommand returns the command that pays the file as a new batch. For real money it spells out
// the batch's name, so that repeating the command by mistake pays nothing twice.
func (r *Run) newBatchCommand() string {
	switch {
	case r.isPlayMoney() && !r.o.GlobalIDs:
		return r.host.AgainCommand("")
	case !r.o.BatchGiven:
		return r.host.AgainCommand(datedName(r.o.OwnName, r.o.Now()))
	case r.isNew():
		return r.host.AgainCommand(r.batch.Name)
	}
	return r.host.AgainCommand(datedName(r.batch.Name, r.o.Now()))
}

// isNew reports whether the batch is known to have sent nothing.
func (r *Run) isNew() bool {
	return r.started == "" && (r.numbering.isShared() || !r.plan.retries.begun && !r.continues())
}
