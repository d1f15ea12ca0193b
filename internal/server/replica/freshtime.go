package replica

import (
	"slices"

	"raftbank/internal/support/invariant"
)

// An entry's time decides which holds have expired. It comes from the clock readings that the
// leader has last received, which are old after a stall or an election. If that could make a
// difference, the open proposals wait for one round trip that brings new readings. The leader's own
// clock decides only whether they wait (docs/internals/protocol/holds.md, "Expired holds").

// timeIsStale reports whether a hold may have expired by this server's clock, but not by the time
// that a new entry would have.
func (r *Replica) timeIsStale() bool {
	ownNs := r.Group.OwnClock()
	// A new leader's log can have holds that it has not applied yet.
	if r.Group.OwnTermApplied() && !r.state.HasDueHolds(ownNs) {
		return false
	}
	knownNs := max(r.Group.Time(), r.state.TimeNs())
	return knownNs/1e9 < ownNs/1e9 // expiries are whole seconds
}

// awaitsClocks reports whether the open proposals must wait for a reply from the followers.
func (r *Replica) awaitsClocks() bool {
	if len(r.queue.open) == 0 || !r.timeIsStale() {
		return false
	}
	if round := r.queue.open[0].clocks; round != nil {
		return !round.Confirmed()
	}
	return !r.Group.OwnTermApplied() // AskClocks needs that
}

// bytesAwaitingClocks returns the size of the proposals that awaitsClocks delays.
func (r *Replica) bytesAwaitingClocks() (bytes int) {
	if !r.awaitsClocks() {
		return 0
	}
	for _, p := range r.queue.open {
		bytes += p.bytes
	}
	return bytes
}

// takeTimely removes and returns the open proposals for which the time is fresh enough. For the
// others it asks for the clocks. awaitsClocks must be false.
//
// A proposal waits for at most one round that began after it, however long that round takes.
// Neither a slow network nor a wrong clock of the leader can therefore starve it.
func (r *Replica) takeTimely() []*proposal {
	open := r.queue.open
	waiting := slices.IndexFunc(open, func(p *proposal) bool { return p.clocks == nil })
	if waiting < 0 || !r.timeIsStale() {
		r.queue.open = nil
		return open
	}
	invariant.Sometimes("replica: asked for the clocks before proposing")
	round := r.Group.AskClocks()
	for _, p := range open[waiting:] {
		p.clocks = round
	}
	r.queue.open = open[waiting:]
	return open[:waiting]
}

// timeFor returns the time of a proposal's entry.
func (r *Replica) timeFor(p *proposal) int64 {
	if p.clocks == nil {
		return r.Group.Time()
	}
	return max(r.Group.Time(), r.Group.TimeOf(p.clocks))
}
