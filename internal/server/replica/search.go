package replica

import "raftbank/internal/core/txn"

const (
	// maxSettledForTotals is how many prepared transfers a query for totals waits for. With more, the
	// totals lack those that are not finished yet.
	maxSettledForTotals = 1024
	// totalsPatienceTicks is how long it waits for them.
	totalsPatienceTicks = 10
)

// settleForTotals calls answer once the transfers that are prepared now are finished or undecided,
// so that the totals include a payment that was just acknowledged. If another shard is silent, it
// calls answer after a short wait.
func (r *Replica) settleForTotals(c call, answer func()) {
	if n := r.state.PreparedCount(); n == 0 || n > maxSettledForTotals || r.settling.transfers[settleRead] >= maxSettles {
		answer()
		return
	}
	r.settle(r.state.Prepared(), &settler{
		kind: settleRead, call: c, patience: totalsPatienceTicks, giveUp: answer, done: func(*txn.Settlement) { answer() },
	})
}
