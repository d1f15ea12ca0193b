package replica

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// admitActors drops a request's actors (who made the change) if the shard's format level is too low
// to log them. A new leader may not have applied an upgrade of the level yet. It replies BUSY and
// returns false instead, so that no change after an upgrade lacks its actor.
func (r *Replica) admitActors(c call, h *wire.Header) bool {
	if h.Actors == nil || r.state.Marks().Level >= ledger.LevelControls {
		return true
	}
	r.syncLeadership()
	if r.lead.participant != nil && (!r.Group.OwnTermApplied() || r.state.Genesis() == nil) {
		r.busy(c, "the new leader is still applying its log")
		return false
	}
	h.Actors = nil
	return true
}

// actorsFor returns the actors for a command that has only some of a request's items, namely those
// that the waiters cover. The result is indexed by the items of the command.
func actorsFor(waiters []waiter, request ledger.Actors) (actors ledger.Actors) {
	item := 0
	for i := 0; i < len(waiters) && request != nil; i++ {
		for k := range waiters[i].count {
			actors.Set(item, request.At(int(waiters[i].item+k)))
			item++
		}
	}
	return actors
}

// storedActor returns the actor that this shard has recorded for a prepared or committed transfer.
func (r *Replica) storedActor(res *ledger.Result) ledger.Actor {
	if res.State == ledger.Committed { // the row may be the commit, from which ActorOf finds the vote
		return r.state.ActorOf(&r.state.Rows(res.Row, 1)[0])
	}
	return r.state.ActorAt(res.Row, res.ActorLink)
}
