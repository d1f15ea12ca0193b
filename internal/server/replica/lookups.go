package replica

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// idsPerJob is how many old ids one job looks up. Each takes two or three reads of the disk.
const idsPerJob = 4

// tooManyReads is the text of BUSY if a pool's quota is used up.
const tooManyReads = "too many reads of the history are queued"

// oldAmong returns the ids that may have to be looked up on disk. maybe is their ledger.State.Screen.
func (r *Replica) oldAmong(ids []ledger.TransferID, maybe []bool) (old []ledger.TransferID) {
	for i, id := range ids {
		if maybe[i] && r.state.NeedsDisk(id) {
			old = append(old, id)
		}
	}
	return old
}

// afterLookups calls serve once it can look up some old ids without the disk, which is at once if
// there are none. After a wait, it first admits the request m again.
func (r *Replica) afterLookups(c call, m wire.Message, old []ledger.TransferID, serve func()) {
	if len(old) == 0 {
		serve()
		return
	}
	all := r.state.Prefetch()
	var lookups []*job
	missing := 0
	for ids := range slices.Chunk(old, idsPerJob) {
		part := r.state.Prefetch()
		for _, id := range ids {
			part.ID(id)
		}
		j := &job{origin: origin{calls: []call{c}}, items: len(ids), queuedAt: r.Group.Now(), run: part.Run}
		j.done = func() {
			all.Merge(part) // after damage it has less, and serve meets the same block
			missing--
			if missing == 0 && len(j.calls) > 0 && r.admit(c, m) {
				invariant.Sometimes("replica: served a request after looking up its ids in jobs")
				r.answerOrDelay(c, func() { r.state.WithPrefetched(all, serve) })
			}
		}
		lookups = append(lookups, j)
		missing++
	}
	p := &r.jobs.pools[oldIDPool]
	if isLookup(m) {
		p = &r.jobs.pools[idCheckPool]
	}
	if !r.queueLookups(p, c, wire.MemoryOf(m), lookups) {
		r.busy(c, tooManyReads)
	}
}

// queueLookups queues the jobs of a request, and reports whether the quota allows them. A request
// with a single job is urgent, because a client server sends the payments of all its callers with
// one token, and they must not wait for one caller's batch.
func (r *Replica) queueLookups(p *pool, c call, requestBytes int, lookups []*job) bool {
	for _, j := range lookups {
		j.owner = owner{holder: r.queries.holder(c.conn)}
		j.urgent = len(lookups) == 1
	}
	if !p.add(requestBytes, lookups...) {
		r.throttled(c.conn, scansQuota)
		return false
	}
	return true
}
