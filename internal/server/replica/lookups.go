package replica

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// A replica answers or proposes an item only after it has read the old rows that the item needs. Jobs
// do that, so a slow disk does not delay the event loop, and a damaged block fails only that item.
// If the item were in the log, the same block would stop every replica that lacks it.
//
// This file has those reads, and lets a whole request wait for them. Transfers wait one by one
// (oldids.go), and queries have their own jobs (queryjobs.go).

// idsPerJob is how many old ids one job looks up. Each takes two or three reads of the disk.
const idsPerJob = 4

// tooManyReads is the text of BUSY if a pool's quota is used up.
const tooManyReads = "too many reads of the history are queued"

// preread is rows on disk that an item needs.
type preread struct {
	item    uint32 // its position in the request
	rows    *ledger.Prefetch
	failure error // the damage that its job has met
}

// prereads are in the order of their items.
type prereads []*preread

// addPreread appends what want asks for, unless all of that is in memory.
func (r *Replica) addPreread(to prereads, item int, want func(*ledger.Prefetch)) prereads {
	rows := r.state.Prefetch()
	want(rows)
	if !rows.NeedsDisk() {
		return to
	}
	return append(to, &preread{item: uint32(item), rows: rows})
}

// prereadIDs returns the prereads of some ids. maybe is their ledger.State.Screen.
func (r *Replica) prereadIDs(ids []ledger.TransferID, maybe []bool) (old prereads) {
	for i, id := range ids {
		if maybe[i] {
			old = r.addPreread(old, i, func(p *ledger.Prefetch) { p.ID(id) })
		}
	}
	return old
}

// job returns a job that reads them all, even if some are damaged.
func (ps prereads) job(d Damage) *job {
	return &job{items: len(ps), run: func(a *ledger.Archive) {
		for _, p := range ps {
			p.failure = tryRead(d, func() { p.rows.Run(a) })
		}
	}}
}

// fetched returns all that their jobs have read, or nil if there are no prereads.
func (ps prereads) fetched() *ledger.Prefetch {
	if len(ps) == 0 {
		return nil
	}
	for _, p := range ps[1:] {
		ps[0].rows.Merge(p.rows)
	}
	return ps[0].rows
}

// failure returns the damage that an item has met, or nil.
func (ps prereads) failure(item uint32) error {
	for _, p := range ps {
		if p.item == item && p.failure != nil {
			return p.failure
		}
	}
	return nil
}

// damaged returns those that have met a damaged block.
func (ps prereads) damaged() prereads {
	return slices.DeleteFunc(slices.Clone(ps), func(p *preread) bool { return p.failure == nil })
}

// jobsFor returns the jobs for some prereads. done is called when the last has ended, unless one of
// them was dropped.
func (r *Replica) jobsFor(old prereads, o origin, done func()) (jobs []*job) {
	missing := 0
	for some := range slices.Chunk(old, idsPerJob) {
		j := some.job(r.options.Damage)
		j.origin = o
		j.queuedAt = r.Group.Now()
		j.done = func() {
			missing--
			if missing == 0 && !j.dropped {
				done()
			}
		}
		jobs = append(jobs, j)
		missing++
	}
	return jobs
}

// afterReads calls serve once the prereads of a request have ended, which is at once if there are
// none. After a wait, it first admits the request m again.
func (r *Replica) afterReads(c call, m wire.Message, old prereads, serve func()) {
	if len(old) == 0 {
		serve()
		return
	}
	lookups := r.jobsFor(old, origin{calls: []call{c}}, func() {
		if r.admit(c, m) {
			invariant.Sometimes("replica: served a request after looking up its ids in jobs")
			serve()
		}
	})
	p := &r.jobs.pools[oldIDPool]
	// Strong reads and audits wait for the inquiries of other shards, as payments do for id checks.
	if isLookup(m) || c.server != 0 {
		p = &r.jobs.pools[idCheckPool]
	}
	if !r.queueLookups(p, c, wire.MemoryOf(m), lookups) {
		r.busy(c, tooManyReads)
	}
}

// serveIfIntact is afterReads for a request that has one reply for all its items. If any of them
// needs a damaged block, the request gets BUSY. Otherwise serve finds the rows in memory.
func (r *Replica) serveIfIntact(c call, m wire.Message, old prereads, serve func()) {
	r.afterReads(c, m, old, func() {
		if damaged := old.damaged(); len(damaged) > 0 {
			r.delayFor(c, damaged)
			return
		}
		r.state.WithPrefetched(old.fetched(), serve)
	})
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
