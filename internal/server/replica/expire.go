package replica

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/support/invariant"
)

// Every expireEveryTicks, the leader proposes to end up to maxExpiring holds. That is about 32,000
// per second, roughly the rate at which holds can be placed.
const (
	expireEveryTicks = 5
	maxExpiring      = 8192
)

// expireHolds proposes the expiry of holds that are due. A hold with a prepared capture is left for
// a later round. An expiry that is still in flight may be proposed again, which is harmless.
func (r *Replica) expireHolds() {
	if r.lead.participant == nil || r.Group.Now()%expireEveryTicks != 0 {
		return
	}
	if due := r.state.DueHolds(r.Group.Time(), maxExpiring); len(due) > 0 {
		invariant.Sometimes("replica: ended holds whose time had passed")
		r.queue.add(ledger.Command{Kind: ledger.CmdTransfer, Records: due}, noWaiter(len(due)), ledger.RecordSize*len(due))
	}
}
