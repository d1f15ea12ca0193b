package session

import (
	"raftbank/internal/client/route"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// lacksRight handles an item of a request that was refused for a missing right. A server refuses a
// request as a whole, so transfers that shared a request are first sent again, each in a request of
// its own.
func (e *Engine) lacksRight(r *request, it *item, reply *wire.Reply) {
	if r.kind.carriesTransfers() && len(r.items) > 1 {
		it.alone = true
		e.requeue(it)
		return
	}
	res := Result{Decision: txn.DecidedUnavailable, Shard: r.cluster.id, Cause: route.CauseUnauthorised, Detail: route.NotAuthorised + reply.Text}
	if it.op.kind != opTransfer {
		e.complete(it.op, res)
		return
	}
	// Other participants may have voted, so the transfer must still be brought to a decision.
	res.Operation, res.Cross = it.transfer.coord.Operation(), it.transfer.coord.Cross()
	it.transfer.forbidden = &res
	e.refusedPermanently(it, r.server.ID(), reply)
}
