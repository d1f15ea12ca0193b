package replica

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/support/invariant"
)

// Every expireEveryTicks a leader ends up to maxExpiring holds whose time has passed. One from which something is captured now is left for later. One
// that is on its way through the log already may go there again: that changes nothing. These are 32,000 a second, about as many as
// can be placed.
const (
	expireEveryTicks = 5
	maxExpiring      = 8192
)

func (r *Replica) expireHolds() {
	if r.lead.part == nil || r.Group.Now()%expireEveryTicks != 0 {
		return
	}
	if due := r.state.DueHolds(r.Group.Time(), maxExpiring); len(due) > 0 {
		invariant.Sometimes("replica: ended holds whose time had passed")
		r.queue.add(ledger.Command{Kind: ledger.CmdTransfer, Records: due}, nobody(len(due)), ledger.RecordSize*len(due))
	}
}
