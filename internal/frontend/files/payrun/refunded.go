package payrun

// This file finds retries and bank-wide ids that were undone. They cannot pay again under any batch.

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
	payment := p.payment()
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

// payment returns the payment of a line that is paid.
func (p *line) payment() bank.PaidLine {
	t := &p.transfer
	return bank.PaidLine{Key: t.ID, From: t.From, To: t.To, Left: t.Amount}
}

// lookUpReversed notes a bank-wide id that another batch has paid, and that was undone with its file.
// Other refunds do not count: an export may well list a payment that was refunded later.
func (r *Run) lookUpReversed(ctx context.Context, lines []*line) error {
	if r.numbering != byGlobalID || r.plan.doubts.reversed != 0 {
		return nil
	}
	var payments []bank.PaidLine
	var numbers []int
	for _, p := range lines {
		if p.isPaid() && (r.marked.IsZero() || p.finishedAt.Before(r.marked)) {
			payments = append(payments, p.payment())
			numbers = append(numbers, p.Line)
		}
	}
	i, err := r.bank.files.FirstReversed(ctx, payments)
	if i >= 0 {
		r.plan.doubts.reversed = numbers[i]
	}
	return err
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
	if line := r.plan.doubts.reversed; line != 0 {
		r.host.Warnf(report.WarnIDs, "line %d counts as paid, but its payment was reversed with its file. Later lines may be affected too. "+
			"A bank-wide id pays only once, so give such lines new ids if they are due, and otherwise delete them", line)
	}
	if lines := &r.plan.retries.refunded; lines.Count > 0 {
		r.host.Warnf(report.WarnIDs, "paid and then refunded, in full or in part: %s. %s. The first is %v", human.Plural(lines.Count, "line"), payUndone, &lines.First[0])
	}
}
