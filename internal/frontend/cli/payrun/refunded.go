package payrun

// This file finds retries that were undone. Their chains have committed, so they cannot pay again.

import (
	"context"
	"errors"
	"slices"

	"golang.org/x/sync/errgroup"

	"raftbank/client"
	"raftbank/internal/bank"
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
	refunded := make([]bool, len(paid))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(r.o.Concurrency)
	for i, p := range paid {
		paidByBatch := !starts[i].IsZero() && !p.finishedAt.Before(starts[i])
		if paidByBatch && !p.replaced {
			continue
		}
		group.Go(func() error {
			t := &p.transfer
			payment := bank.PaidLine{Key: t.ID, From: t.From, To: t.To, Left: t.Amount}
			err := r.bank.files.ReadLeft(ctx, &payment)
			refunded[i] = payment.Left != t.Amount
			if errors.Is(err, client.ErrRefused) { // the payment cannot have refunds
				return nil
			}
			return err
		})
	}
	err = group.Wait()
	for i, p := range paid {
		if refunded[i] {
			r.plan.retries.refunded.Add(p.Line, "payment "+p.transfer.ID.String())
		}
	}
	return err
}

func (r *Run) warnOfRefunds() {
	if lines := &r.plan.retries.refunded; lines.Count > 0 {
		r.host.Warnf(report.WarnIDs, "paid and then refunded, in full or in part: %s. A retry_id pays only once, so to pay such a line again, "+
			"use raftbank transfer, or copy it to a new file without the retry_id column. The first is %v", human.Plural(lines.Count, "line"), &lines.First[0])
	}
}
