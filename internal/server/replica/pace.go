package replica

import "raftbank/internal/core/wire"

// Every entry costs each replica an fsync, so a leader delays proposals to batch more commands into
// them. This file decides for how long. The delay cannot affect correctness, because entries are
// applied in the order in which they were proposed, and outcomes are decided only at apply.

const (
	// fullBytes is the size at which a proposal is sent without further delay.
	fullBytes = 64 << 10
	// With distant followers, burstEntries may be in flight at any time, and up to maxEntries if
	// they are spacingNs apart. Without the spacing, a busy leader would propose maxEntries at once
	// and then wait for a whole round trip.
	burstEntries = 4
	maxEntries   = 32
	spacingNs    = 4e6
)

// readyToPropose reports whether the open proposals should be given to Raft now.
func (r *Replica) readyToPropose() bool {
	open := r.queue.open
	switch {
	case len(open) == 0 || r.awaitsClocks():
		return false
	case len(open) > 1 || open[0].bytes >= fullBytes:
		return true
	case open[0].awaitsWrite && len(r.settling.waits)+len(r.lead.finalWaits) == 0:
		return false
	}
	return r.canPipeline()
}

// canPipeline reports whether a small entry may be proposed, given the entries in flight. On a fast
// network it waits until they are applied. By then most clients have sent their next requests,
// which can share the entry.
func (r *Replica) canPipeline() bool {
	n := len(r.queue.proposed)
	switch {
	case n == 0:
		return true
	case !r.Group.Distant() || n >= maxEntries:
		return false
	}
	return n < burstEntries || r.timeNs-r.queue.proposed[n-1].sinceNs >= spacingNs
}

// releaseFinishes lets a proposal that has only FINISH commands be proposed, instead of waiting to
// share an entry with another write.
func (q *queue) releaseFinishes() {
	if len(q.open) > 0 {
		q.open[0].awaitsWrite = false
	}
}

// isLookup reports whether a query belongs to a client's id check, which looks for another payment
// under an id before the client uses it. Such a query does not release waiting FINISH commands: it
// treats prepared and committed payments alike, and a write usually follows it.
func isLookup(m wire.Message) bool {
	status, ok := m.(*wire.StatusRequest)
	return ok && status.Lookup
}
