package client

import (
	"cmp"
	"context"
	"slices"
	"time"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// refusalLookupTimeout bounds the search for the accounts of refusals. Their outcome is already
// known, so a cluster that is down must not delay it for long.
const refusalLookupTimeout = time.Second

// refusedOperation is an operation and its result, which lacks the account that caused the refusal.
type refusedOperation struct {
	op  ledger.Operation
	res *Result
}

// lacksAccount reports whether a refusal lacks the account that caused it, and a cluster may know
// that account. Only the participant that refused a transfer stores the account. The other
// participants store just the reason, and may be the first to answer a retry. Insufficient funds is
// not listed, because the coordinator already waits for the payer's cluster in that case.
func (r *Result) lacksAccount() bool {
	if r.Outcome != Aborted || r.Kind != Cross || r.Account != 0 {
		return false
	}
	switch r.Reason {
	case ReasonNoAccount, ReasonOverflow, ReasonAccountClosed, ReasonBadCurrency, ReasonNoDebits, ReasonNoCredits,
		ReasonFull, ReasonMaxBalance, ReasonHoldExceeded, ReasonRefundExceeded, ReasonConditionFailed:
		return true
	}
	return false
}

// completeRefusal adds the account to one refusal that lacks it, if its cluster answers in time.
func (c *Client) completeRefusal(ctx context.Context, op ledger.Operation, res *Result) {
	if res.lacksAccount() {
		c.findRefusedAccounts(ctx, []refusedOperation{{op, res}})
	}
}

// completeRefusals is completeRefusal for all transfers of a batch.
func (b *batch) completeRefusals(ctx context.Context) {
	var refused []refusedOperation
	b.each(func(at int, res *Result) {
		if res.lacksAccount() {
			refused = append(refused, refusedOperation{b.operation(at), res})
		}
	})
	for some := range slices.Chunk(refused, lookUpIDs) {
		if !b.c.findRefusedAccounts(ctx, some) {
			return // do not wait for the same cluster again
		}
	}
}

// findRefusedAccounts asks the clusters of refused operations for the accounts, and changes no
// outcome. It reports whether all of those clusters answered.
func (c *Client) findRefusedAccounts(ctx context.Context, refused []refusedOperation) bool {
	ctx, cancel := context.WithTimeout(ctx, refusalLookupTimeout)
	defer cancel()
	answered, _ := withCurrentTable(c, func(c *Client) (bool, error) { return c.askRefusedAccounts(ctx, refused), nil })
	return answered
}

func (c *Client) askRefusedAccounts(ctx context.Context, refused []refusedOperation) bool {
	ids := make([]ledger.TransferID, len(refused))
	for n, x := range refused {
		ids[n] = x.op.ID()
	}
	// The goroutines must not capture the variable refused: that would move the Result of every
	// transfer to the heap.
	participants := slices.DeleteFunc(c.routes.Shards(), func(s shard.ID) bool {
		return !slices.ContainsFunc(refused, func(x refusedOperation) bool { return c.takesPart(x.op, s) })
	})
	answers, errs := conn.Gather(ctx, c.topology.Clusters, func(ctx context.Context, cluster shard.Cluster) (results []wire.Result, err error) {
		if slices.Contains(participants, cluster.Shard) {
			results, err = c.view.AskResults(ctx, cluster.Shard, len(ids), statusRequest(ids))
		}
		if results == nil { // a cluster that does not answer knows nothing
			results = make([]wire.Result, len(ids))
		}
		return results, err
	})
	for n, x := range refused {
		if stored := c.outcomeIn(x.op, answers, n); stored.Reason == x.res.Reason {
			x.res.Account, x.res.Available = stored.Account, stored.Available
		}
	}
	return cmp.Or(errs...) == nil
}
