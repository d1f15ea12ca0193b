package replica

import (
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// maxChanges bounds the changes of one request.
const maxChanges = 1024

// change serves a ChangeRequest. Changes, such as opening an account, move no money. They are
// idempotent, so a duplicate request is simply proposed again.
func (r *Replica) change(c call, m *wire.ChangeRequest) {
	opens, level := false, ledger.LevelFirst
	revokes := false
	var refused []ledger.TransferID
	for i, change := range m.Changes {
		if err := change.Check(); err != nil {
			r.answers.status(c, wire.StatusBadRequest, fmt.Sprintf("change %d: %v", i, err))
			return
		}
		kind := change.WithoutCap().Kind()
		if kind == ledger.ChangeKeys { // a false claim could cancel revocations
			r.answers.status(c, wire.StatusBadRequest, fmt.Sprintf("change %d: only a leader can log its keys", i))
			return
		}
		opens = opens || kind == ledger.ChangeOpen || kind == ledger.ChangeOpenWithMetadata
		revokes = revokes || change.Revokes()
		level = max(level, change.Level())
		if id, _, ok := change.Refused(); ok {
			refused = append(refused, id)
		}
	}
	if len(m.Changes) == 0 || len(m.Changes) > maxChanges {
		r.answers.status(c, wire.StatusBadRequest, fmt.Sprintf("%d changes in one request: must be 1 to %d", len(m.Changes), maxChanges))
		return
	}
	admitted := func() bool {
		if !r.leading(c) || !r.initialized(c) || !r.atLevel(c, level) || !r.hasCapacity(c, 0) || opens && !r.hasDiskSpace(c) {
			return false
		}
		if revokes && (r.Group.Time() == 0 || !r.Group.OwnTermApplied()) {
			r.busy(c, "the new leader does not know the time and the format level yet")
			return false
		}
		return true
	}
	if !admitted() {
		return
	}
	var old prereads
	for i, change := range m.Changes {
		old = r.addPreread(old, i, func(p *ledger.Prefetch) { p.Change(change) })
	}
	r.serveIfIntact(c, m, old, func() {
		if admitted() && (refused == nil || r.mayCancel(c, refused)) {
			r.admitChanges(c, m)
		}
	})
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
	if r.state.Marks().Level >= ledger.LevelSafeguards && slices.ContainsFunc(changes, ledger.Change.Revokes) {
		r.proposeKeys()
	}
	r.proposeChanges(changes, waiters, actorsFor(waiters, m.Actors))
	r.queue.reserveGrowth(grows, refused)
	if slices.ContainsFunc(changes, raisesToSafeguards) {
		r.proposeKeys()
	}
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
