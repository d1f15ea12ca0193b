package replica

import "raftbank/internal/core/wire"

// Every entry costs each replica a sync, so a leader lets proposals wait and grow. This file decides
// for how long. No outcome depends on it: entries are applied in the order of their proposals, and
// only apply decides.

const (
	// fullBytes is the size from which a proposal does not wait.
	fullBytes = 64 << 10
	// With distant followers, burstEntries may be in flight at any time, and up to maxEntries if
	// they are spacingNs apart. Without the spacing, a busy leader would use them all at once and
	// then wait for a whole round trip.
	burstEntries = 4
	maxEntries   = 32
	spacingNs    = 4e6
)

// readyToPropose reports whether the open proposals go to raft now.
func (r *Replica) readyToPropose() bool {
	open := r.queue.open
	switch {
	case len(open) == 0:
		return false
	case len(open) > 1 || open[0].bytes >= fullBytes:
		return true
	case open[0].awaitsWrite && len(r.settling.waits)+len(r.lead.finalWaits) == 0:
		return false
	}
	return r.roomInFlight()
}

// roomInFlight reports whether a small entry may follow those in flight. On a fast network it waits
// for them, because their callers have mostly sent their next requests by then.
func (r *Replica) roomInFlight() bool {
	n := len(r.queue.proposed)
	switch {
	case n == 0:
		return true
	case !r.Group.Distant() || n >= maxEntries:
		return false
	}
	return n < burstEntries || r.timeNs-r.queue.proposed[n-1].sinceNs >= spacingNs
}

// releaseFinishes ends the wait of FINISH commands for a write.
func (q *queue) releaseFinishes() {
	if len(q.open) > 0 {
		q.open[0].awaitsWrite = false
	}
}

// isLookup reports whether a query belongs to the id check. That treats prepared and committed
// payments alike, and a write usually follows it, so it is no reason to release a FINISH.
func isLookup(m wire.Message) bool {
	status, ok := m.(*wire.StatusRequest)
	return ok && status.IsLookup()
}
