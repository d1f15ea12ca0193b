package replica

import (
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

const (
	// maxSettledAtOnce is how many prepared transfers settleAll settles in one round.
	maxSettledAtOnce = 1024
	// settleAllTicks is how long settleAll waits, in all rounds together.
	settleAllTicks = 10
)

// settleAll calls answer once the transfers that are prepared now are finished or undecided, so that
// a query includes every payment that was acknowledged before it. It calls giveUp instead if that
// takes too long, or another shard is silent.
//
// A busy shard needs several rounds, oldest votes first. Each must finish the oldest one, or the
// next round would only ask the same again.
func (r *Replica) settleAll(c call, answer, giveUp func()) {
	rows := r.state.RowCount()
	deadline := r.Group.Now() + settleAllTicks
	var round func()
	round = func() {
		oldest := r.state.OldestVoteRow()
		if oldest >= rows {
			answer()
			return
		}
		if r.Group.Now() >= deadline || r.settling.transfers[settleRead] >= maxSettles {
			giveUp()
			return
		}
		last := r.state.PreparedCount() <= maxSettledAtOnce
		r.settle(r.state.FirstPrepared(maxSettledAtOnce), &settleWait{
			kind:         settleRead,
			call:         c,
			timeoutTicks: deadline - r.Group.Now(),
			giveUp:       func(shard.ID) { giveUp() },
			done: func(*txn.Settlement) {
				switch {
				case last:
					answer()
				case r.state.OldestVoteRow() == oldest:
					giveUp()
				default:
					round()
				}
			},
		})
	}
	round()
}
