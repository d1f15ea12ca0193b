package payrun

// This file finds retries that were undone. Their chains have committed, so they cannot pay again.

import (
	"context"
	"errors"
	"slices"

	"golang.org/x/sync/errgroup"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
)

// lookUpRefunds notes the refunded retries that the user seems to want paid again: they have been
// edited, or run under a new batch. Merely repeating the command that paid them is no such sign.
func (r *Run) lookUpRefunds(ctx context.Context, retries []*line) error {
	paid := slices.DeleteFunc(slices.Clone(retries), func(p *line) bool { return !p.isPaid() })
	starts, err := r.bank.files.StartTimes(ctx, r.batch, bank.RetryIDs, transfersOf(paid))
	if err != nil {
		return err
	}
	findings := make([]refund, len(paid))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(r.o.Concurrency)
	for i, p := range paid {
		paidByBatch := !starts[i].IsZero() && !p.finishedAt.Before(starts[i])
		if paidByBatch && !p.replaced {
			continue
		}
		group.Go(func() (err error) {
			findings[i], err = r.lookUpRefund(ctx, p)
			return err
		})
	}
	err = group.Wait()
	for i, p := range paid {
		if findings[i] != notRefunded {
			r.plan.retries.refunded.Add(p.Line, "payment "+p.transfer.ID.String())
		}
		if findings[i] == undoneAndEdited {
			r.plan.retries.undone.Add(p.Line, "its retry_id has paid "+r.describeStored(p, &p.transfer)+", and that was refunded")
		}
	}
	return err
}

// refund is what has become of the payment of a retry.
type refund uint8

const (
	notRefunded     refund = iota
	refunded               // in full or in part
	undoneAndEdited        // in full, and the line now differs from it
)

// lookUpRefund runs on many goroutines, and changes no shared state.
func (r *Run) lookUpRefund(ctx context.Context, p *line) (refund, error) {
	t := &p.transfer
	payment := bank.PaidLine{Key: t.ID, From: t.From, To: t.To, Left: t.Amount}
	switch err := r.bank.files.ReadLeft(ctx, &payment); {
	case errors.Is(err, client.ErrRefused): // the payment cannot have refunds
		return notRefunded, nil
	case err != nil || payment.Left == t.Amount:
		return notRefunded, err
	case !payment.Left.IsZero():
		return refunded, nil
	case p.replaced:
		return undoneAndEdited, nil
	}
	stored, err := r.bank.transfers.Note(ctx, t.ID)
	if p.textDifference(stored) != "" {
		return undoneAndEdited, err
	}
	return refunded, err
}

// payUndone is the advice for a retry that should be paid again.
const payUndone = "A retry_id pays only once, so to pay such a line again, use raftbank transfer, or copy it to a new file without the retry_id column"

// refuseUndone returns the error for lines that were reversed and then corrected. The user expects them
// to be paid, and a run would count them as paid.
func (r *Run) refuseUndone() error {
	undone := &r.plan.retries.undone
	r.summary.BadLines = ProblemLines(r.o.Name, undone.First)
	return exit.Usagef("%s of %s cannot be paid again; nothing was sent", human.Plural(undone.Count, "line"), r.o.Name).
		Hint("delete the listed lines from this file, and check that they have not been paid in another way. %s", payUndone)
}

func (r *Run) warnOfRefunds() {
	if lines := &r.plan.retries.refunded; lines.Count > 0 {
		r.host.Warnf(report.WarnIDs, "paid and then refunded, in full or in part: %s. %s. The first is %v", human.Plural(lines.Count, "line"), payUndone, &lines.First[0])
	}
}
