package payrun

// This file finds payments that were undone. Their ids cannot pay again, so their lines must not count
// as paid. The refused lines of a batch that was undone are most likely wrong too.

import (
	"context"
	"slices"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/text/human"
)

// undoneLines is what findUndone has found.
type undoneLines struct {
	reversed int              // the first line that was reversed with its file, or 0
	refunded payfile.Problems // retries of which nothing is left
	refused  payfile.Problems // unpaid lines of a rejected file whose batch was undone

	stillPaid payfile.Problems // see findStillPaid
}

// findUndone examines a window's lines and retries, once they have been looked up.
func (r *Run) findUndone(ctx context.Context, lines, retries []*line) error {
	if err := r.findReversed(ctx, slices.Concat(lines, retries)); err != nil {
		return err
	}
	return r.findUndoneOriginal(ctx, lines, retries)
}

// findReversed notes a line that was undone with its file. Other refunds do not count: an export may
// well list a payment that was refunded later.
func (r *Run) findReversed(ctx context.Context, lines []*line) error {
	paid := slices.DeleteFunc(lines, func(p *line) bool { return !p.isPaid() })
	payments := make([]bank.PaidLine, len(paid))
	for i, p := range paid {
		payments[i] = p.payment()
	}
	return r.noteReversed(ctx, paid, payments)
}

// noteReversed is findReversed for the payments under the ids of some lines.
func (r *Run) noteReversed(ctx context.Context, lines []*line, payments []bank.PaidLine) error {
	found := &r.plan.doubts.undone
	if found.reversed != 0 {
		return nil
	}
	i, err := r.bank.files.FirstReversed(ctx, payments)
	if i >= 0 {
		found.reversed = lines[i].Line
	}
	return err
}

// payment returns the payment of a line that is paid.
func (p *line) payment() bank.PaidLine {
	t := &p.transfer
	return bank.PaidLine{Key: t.ID, From: t.From, To: t.To, Left: t.Amount}
}

// payRetryAgain is the advice for a retry that should be paid again.
const payRetryAgain = "a retry_id pays only once, so to pay such a line again, use raftbank transfer, or copy it to a new file without the retry_id column"

// checkUndone refuses a file with lines that findUndone has found.
func (r *Run) checkUndone() error {
	switch found := &r.plan.doubts.undone; {
	case found.refunded.Count > 0:
		r.summary.BadLines = ProblemLines(r.o.Name, found.refunded.First)
		return exit.Usagef("%s of %s cannot be paid again; nothing was sent", human.Plural(found.refunded.Count, "line"), r.o.Name).
			Steps("delete the listed lines from this file, and check that they have not been paid in another way", payRetryAgain)
	case found.reversed != 0:
		advice := "to " + r.payAgain()
		if r.o.GlobalIDs {
			advice = "a bank-wide id pays only once, so give such lines new ids if they are due, and otherwise delete them"
		} else if r.onlyRetries() {
			advice = payRetryAgain
		}
		return r.refuseRisk(exit.Usagef("line %d would count as paid, but was reversed with its file, and later lines may have been too", found.reversed).Steps(advice))
	case found.refused.Count > 0 && !r.o.Again:
		r.summary.BadLines = ProblemLines(r.o.Name, found.refused.First)
		return exit.Usagef("%s has %s from a batch that was undone; nothing was sent", r.o.Name, human.Plural(found.refused.Count, "line")).
			Steps("if they are wrong too, or a corrected file pays them, delete them", "if they are still due, run: "+r.host.AgainCommand(r.batch.Name))
	}
	return nil
}

// markUndone stops the retries of the batch. It precedes the first refund, so that it also
// holds if the reversal is interrupted.
func (v *Reversal) markUndone(ctx context.Context) error {
	if v.summary.Refused == 0 {
		return nil
	}
	ids := []client.ID{v.run.batch.ID(0)}
	for fields, err := range v.refused.All() {
		if err != nil {
			return err
		}
		ids = append(ids, client.ID(fields.Bytes()))
		if len(ids) == WindowLines {
			if err := v.run.markEach(ctx, ids, v.bank.files.MarkUndone); err != nil {
				return err
			}
			ids = ids[:0]
		}
	}
	return v.run.markEach(ctx, ids, v.bank.files.MarkUndone)
}
