package replica

import (
	"fmt"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// maxChanges bounds the changes of one request.
const maxChanges = 1024

// change serves a ChangeRequest. Changes, such as opening an account, move no money. They are
// idempotent, so a duplicate request is simply proposed again.
func (r *Replica) change(c call, m *wire.ChangeRequest) {
	opens, level := false, ledger.LevelFirst
	needsTime := false
	var refused []ledger.TransferID
	for i, change := range m.Changes {
		if err := change.Check(); err != nil {
			r.answers.status(c, wire.StatusBadRequest, fmt.Sprintf("change %d: %v", i, err))
			return
		}
		kind := change.WithoutCap().Kind()
		opens = opens || kind == ledger.ChangeOpen || kind == ledger.ChangeOpenWithMetadata
		needsTime = needsTime || kind == ledger.ChangeRevokeName
		level = max(level, change.Level())
		if id, _, ok := change.Refused(); ok {
			refused = append(refused, id)
		}
	}
	if len(m.Changes) == 0 || len(m.Changes) > maxChanges {
		r.answers.status(c, wire.StatusBadRequest, fmt.Sprintf("%d changes in one request: must be 1 to %d", len(m.Changes), maxChanges))
		return
	}
	if !r.leading(c) || !r.initialized(c) || !r.atLevel(c, level) || !r.hasCapacity(c, 0) || opens && !r.hasDiskSpace(c) {
		return
	}
	if needsTime && r.Group.Time() == 0 {
		r.busy(c, "the new leader does not know the time yet")
		return
	}
	if refused != nil && !r.mayCancel(c, refused) {
		return
	}
	if r.damaged() {
		for _, change := range m.Changes {
			r.state.PrereadChange(change)
		}
	}
	r.admitChanges(c, m)
}

// admitChanges proposes the changes that fit into Limits.StateBytes, and refuses the others.
func (r *Replica) admitChanges(c call, m *wire.ChangeRequest) {
	var (
		changes []ledger.Change
		waiters []waiter
		grows   growth
		refused []waiter
	)
	for i, change := range m.Changes {
		if grows.admitChange(r, change) {
			changes, waiters = append(changes, change), append(waiters, oneWaiter(c, uint32(i)))
		} else {
			refused = append(refused, oneWaiter(c, uint32(i)))
		}
	}
	if len(changes) == 0 {
		r.refuseForMemory(refused...)
		return
	}
	r.proposeChanges(changes, waiters, actorsFor(waiters, m.Actors))
	r.queue.reserveGrowth(grows, refused)
}

// atLevel reports whether the shard has reached a format level. If not, it rejects the request.
func (r *Replica) atLevel(c call, level uint32) bool {
	switch {
	case r.state.Marks().Level >= level:
		return true
	case !r.Group.OwnTermApplied(): // an entry that is not applied yet may raise the level
		r.busy(c, "the new leader is still applying its log")
	default:
		r.answers.status(c, wire.StatusBadRequest, fmt.Sprintf("%s cannot accept this request until the upgrade is finished: raftbank upgrade finish", r.options.Shard))
	}
	return false
}

// publishRevoked puts the current list of revocations into the output, so that the server rejects
// those tokens.
func (r *Replica) publishRevoked() {
	r.out.Revoked = nil
	for _, v := range r.state.Revoked() {
		r.out.Revoked = append(r.out.Revoked, v.Text())
	}
}
