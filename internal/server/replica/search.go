package replica

import (
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

const (
	// maxSettledForTotals is how many prepared transfers a query for totals waits for. If more are
	// prepared, it does not wait, and the answer has Behind set.
	maxSettledForTotals = 1024
	// totalsTimeoutTicks is how long the query waits for them.
	totalsTimeoutTicks = 10
)

// settleForTotals calls answer once the transfers that are prepared now are finished or undecided,
// so that the totals include a payment that was just acknowledged. If there are too many, or another
// shard is silent, it calls giveUp instead.
func (r *Replica) settleForTotals(c call, answer, giveUp func()) {
	switch n := r.state.PreparedCount(); {
	case n == 0:
		answer()
	case n > maxSettledForTotals || r.settling.transfers[settleRead] >= maxSettles:
		giveUp()
	default:
		r.settle(r.state.Prepared(), &settleWait{
			kind: settleRead, call: c, timeoutTicks: totalsTimeoutTicks,
			giveUp: func(shard.ID) { giveUp() }, done: func(*txn.Settlement) { answer() },
		})
	}
}
