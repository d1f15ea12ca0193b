package bank

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"raftbank/client"
)

// Bounds of the work on the orders of a batch that has unknown accounts.
const (
	ordersAtOnce   = 32
	missingTimeout = 25 * time.Second // to look them up, and again to refuse them; the SDKs wait 35 s
)

// InvalidOrdersError has, for each order of a batch, what is wrong with it, or nil. Nothing was sent.
type InvalidOrdersError []error

// Error implements error.
func (e InvalidOrdersError) Error() string {
	return fmt.Sprintf("no transfer was sent: %v", errors.Join(e...))
}

// refusal is what refuse has returned for an order that must not be sent.
type refusal struct {
	result client.Result
	err    error
}

// PayAll carries out independent orders with ids of their own. It returns when all have ended, with
// what Pay would return for each, in their order. Iterate over that once.
//
// An order that names an unknown account is refused. Any other failure before sending stops them all.
// Errors: InvalidOrdersError; *ForbiddenError; ErrUnavailable; ErrClosed.
func (b *Bank) PayAll(ctx context.Context, who Caller, orders []Order) (iter.Seq2[Payment, error], error) {
	return b.payBatch(ctx, who, orders, b.sendTogether)
}

// sentBatch has a result for each transfer of a batch.
type sentBatch struct {
	results     []client.Result
	unconfirmed error // why the client's own refusals could not be confirmed
}

// batchSender sends the transfers of a batch. It returns an error only if there are no results.
type batchSender func(context.Context, Caller, []client.Transfer) (sentBatch, error)

func (b *Bank) sendTogether(ctx context.Context, who Caller, ts []client.Transfer) (sentBatch, error) {
	results, err := b.client.TransferBatch(ctx, ts)
	if results == nil && err != nil {
		return sentBatch{}, err
	}
	return sentBatch{results, b.confirmRefusals(ctx, results)}, nil
}

func (b *Bank) payBatch(ctx context.Context, who Caller, orders []Order, send batchSender) (iter.Seq2[Payment, error], error) {
	if err := who.mayOrder(); err != nil {
		return nil, err
	}
	ts := make([]client.Transfer, len(orders))
	var refusals []*refusal // nil, or one for each order
	if err := b.resolve(ctx, who, orders, ts); isNoAccount(err) || isInvalid(err) {
		if ts, refusals, err = b.refuseMissing(ctx, who, orders, ts); err != nil {
			return nil, err
		}
	} else if err != nil {
		return nil, err
	}
	sent, err := send(ctx, who, ts)
	if err != nil {
		return nil, err
	}
	results, unconfirmed := sent.results, sent.unconfirmed
	all := make([]*client.Result, len(results))
	for i := range results {
		all[i] = &results[i]
	}
	b.gateway(who).RestoreNotes(ctx, all...)
	retries := b.paidRetriesOf(ctx, who, withRefusals(all, refusals)...)
	return func(yield func(Payment, error) bool) {
		for i := range orders {
			var r *client.Result
			var err error
			if refusals != nil && refusals[i] != nil {
				r, err = &refusals[i].result, refusals[i].err
			} else if r, all = all[0], all[1:]; r.Outcome == client.Unknown && r.Kind == "" && unconfirmed != nil {
				err = unconfirmed
			} else {
				err = b.named(ctx, r.Err())
			}
			if retries != nil {
				err = retries.Explain(orders[i].ID.Key, err)
			}
			if !yield(b.answer(ctx, orders[i].ID, orders[i].Parts, r), err) {
				return
			}
		}
	}, nil
}

// withRefusals returns the results of the transfers that were sent, followed by those of the others.
func withRefusals(sent []*client.Result, refusals []*refusal) []*client.Result {
	all := slices.Clip(sent)
	for _, r := range refusals {
		if r != nil {
			all = append(all, &r.result)
		}
	}
	return all
}

// refuseMissing resolves orders one by one, and uses up the ids of those whose accounts do not exist.
// It returns the transfers of the others.
func (b *Bank) refuseMissing(ctx context.Context, who Caller, orders []Order, ts []client.Transfer) (rest []client.Transfer, refusals []*refusal, err error) {
	// The client remembers the names that it has found, so most orders need no further request.
	resolve := func(ctx context.Context, i int) error { return b.resolve(ctx, who, orders[i:i+1], ts[i:i+1]) }
	errs, invalid := make([]error, len(orders)), make(InvalidOrdersError, len(orders))
	inParallel(ctx, len(orders), func(ctx context.Context, i int) { errs[i] = resolve(ctx, i) })
	for i, failed := range errs {
		switch {
		case isInvalid(failed):
			invalid[i], err = failed, invalid
		case failed != nil && !isNoAccount(failed):
			return nil, nil, failed
		}
	}
	if err != nil {
		return nil, nil, err
	}
	refusals = make([]*refusal, len(orders))
	var outage atomic.Bool
	inParallel(ctx, len(orders), func(ctx context.Context, i int) {
		if errs[i] == nil {
			return
		}
		r, err := refuse(ctx, b.client, ts[i], errs[i])
		switch {
		case r.Outcome != client.Unknown || r.Cause == client.CauseQuota:
		case ctx.Err() == nil:
			outage.Store(true)
		case !outage.Load(): // the bank works, but the batch has more ids than it cancels in this time
			r.Cause, r.Detail = client.CauseQuota, "the batch has too many ids to use up in one request"
			err = r.Err()
		}
		// If the account has just been opened, a copy of this order may be what used the id. Sending
		// the order finds that out.
		if r.Reason != client.ReasonIDConflict || resolve(ctx, i) != nil {
			refusals[i] = &refusal{r, err}
		}
	})
	for i := range ts {
		if refusals[i] == nil {
			rest = append(rest, ts[i])
		}
	}
	return rest, refusals, nil
}

// inParallel calls do for 0 to n-1, at most ordersAtOnce at a time, and within missingTimeout.
func inParallel(ctx context.Context, n int, do func(ctx context.Context, i int)) {
	ctx, cancel := context.WithTimeout(ctx, missingTimeout)
	defer cancel()
	var next atomic.Int64
	var wg sync.WaitGroup
	for range min(n, ordersAtOnce) {
		wg.Go(func() {
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				do(ctx, i)
			}
		})
	}
	wg.Wait()
}
