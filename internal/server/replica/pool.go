package replica

import (
	"slices"
	"sort"

	"raftbank/internal/core/ledger"
	"raftbank/internal/support/quota"
)

// Short reads of the history run in pools, each with its own workers, so that none queues behind
// the work of another.
const (
	idCheckPool = iota // id checks. Clients up to 0.8.0 take a late one for "no hit", and pay twice
	oldIDPool          // the ids of payments, and of other requests that name transfers
	lookupPool         // queries for a few items, such as the hold of a capture or the payment of a refund
	pagePool           // statements and other lists
	poolCount
)

const (
	// poolWorkers is how many jobs of one pool run at once. There are only a few, because a cloud
	// disk has one budget for reads and for the syncs of the log.
	poolWorkers = 3
	// checkWorkers replaces poolWorkers for id checks, which seldom need the disk.
	checkWorkers = 8
	// MaxRunningReads is how many jobs the pools run at once, in addition to MaxRunningJobs.
	MaxRunningReads = checkWorkers + (poolCount-1)*poolWorkers
	// checkBacklog is the number of waiting ids above which id checks get most of the disk: the
	// other pools are then left with one worker each.
	checkBacklog = 64
	// batchItems is the number of items at which a job takes no further reads. It bounds the work
	// that is left for the event loop afterwards.
	batchItems = 256

	// poolBytes is the quota of a pool. A read is charged its request, readBytes, and itemBytes for
	// each item.
	poolBytes = 32 << 20
	readBytes = 1024
	itemBytes = 64
)

// shortRead is work that waits in a pool. Its Job does not run by itself: handing work to a goroutine
// costs about as much as a warm read, so one job runs several reads.
type shortRead struct {
	*Job
	items int // lines, ids or accounts
	bytes int // charged to the quota
	// urgent puts the read before all others that are not urgent.
	urgent bool
	// round orders the queue. It grows with the items of its holder's earlier reads, so holders get
	// equal shares however much each has queued.
	round int
}

func (s *shortRead) before(other *shortRead) bool {
	if s.urgent || other.urgent {
		return !other.urgent
	}
	return s.round < other.round
}

// pool queues short reads and hands them out as jobs.
type pool struct {
	queued  []*shortRead // sorted by before
	started []*shortRead // in the running jobs
	items   int          // of queued and started
	workers int          // running jobs
	quota   *quota.Quota
	// idle has the archives of jobs that have ended. Later jobs reuse them and their caches.
	idle []*ledger.Archive
}

// add queues all of one holder's reads, or none if they do not fit into the quota.
func (p *pool) add(holder quota.Holder, requestBytes int, reads ...*shortRead) bool {
	reads[0].bytes = requestBytes
	total := 0
	for _, s := range reads {
		s.bytes += readBytes + itemBytes*s.items
		total += s.bytes
	}
	if !p.quota.Take(holder, total) {
		return false
	}
	round := p.nextRound(holder)
	for _, s := range reads {
		s.lane = lane{holder: holder, pooled: true}
		s.round = round
		round += s.items
		p.items += s.items
		p.insert(s)
	}
	return true
}

// nextRound returns the round after a holder's last read, or else the pool's first round. Started
// reads count too, because they may return to the queue.
func (p *pool) nextRound(holder quota.Holder) int {
	first, after := -1, 0
	note := func(s *shortRead) (own bool) {
		if s.urgent {
			return false
		}
		if first < 0 || s.round < first {
			first = s.round
		}
		if s.lane.holder == holder {
			after = max(after, s.round+s.items)
		}
		return s.lane.holder == holder
	}
	for _, s := range p.started {
		note(s)
	}
	for _, s := range slices.Backward(p.queued) {
		if note(s) || s.urgent { // only urgent reads precede an urgent one
			break
		}
	}
	return max(first, after)
}

func (p *pool) insert(s *shortRead) {
	at := sort.Search(len(p.queued), func(i int) bool { return s.before(p.queued[i]) })
	p.queued = slices.Insert(p.queued, at, s)
}

// take removes the reads for one of some free workers from the queue. It skips those of a connection
// that is not reading its replies, which would pile up in memory. unsent may be nil.
func (p *pool) take(free int, unsent func(conn uint64) int) (batch []*shortRead) {
	share := (len(p.queued) + free - 1) / free
	items := 0
	p.queued = slices.DeleteFunc(p.queued, func(s *shortRead) bool {
		if len(batch) == share || items >= batchItems {
			return false
		}
		if unsent != nil && len(s.calls) > 0 && unsent(s.calls[0].conn) > maxUnsentBytes {
			return false
		}
		batch = append(batch, s)
		items += s.items
		return true
	})
	return batch
}

// start returns the job that runs a batch. On a slow disk the job ends when its time is up, and the
// other reads return to the queue, so that no answer waits for many cold reads after its own.
func (p *pool) start(batch []*shortRead, state *ledger.State, damage Damage) *Job {
	j := &Job{lane: lane{pooled: true}, archive: p.archive(state)}
	p.started = append(p.started, batch...)
	p.workers++
	ran := 0
	j.run = func(a *ledger.Archive) {
		for _, s := range batch {
			s.failure = tryRead(damage, func() { s.run(a) })
			ran++
			if j.TimeIsUp != nil && j.TimeIsUp() {
				return
			}
		}
	}
	j.done = func() {
		for _, s := range batch[:ran] {
			p.forget(s)
			s.done()
		}
		at := slices.Index(p.started, batch[0])
		p.started = slices.Delete(p.started, at, at+len(batch))
		for _, s := range batch[ran:] {
			p.insert(s)
		}
		p.workers--
		p.idle = append(p.idle, j.archive)
	}
	return j
}

// archive returns an unused archive of the rows that exist now.
func (p *pool) archive(state *ledger.State) *ledger.Archive {
	if len(p.idle) == 0 {
		return state.Archive()
	}
	a := p.idle[len(p.idle)-1]
	p.idle = p.idle[:len(p.idle)-1]
	state.Renew(a)
	return a
}

// drop removes the queued reads that match, and returns their calls.
func (p *pool) drop(match func(*Job) bool) (calls []call) {
	p.queued = slices.DeleteFunc(p.queued, func(s *shortRead) bool {
		if !match(s.Job) {
			return false
		}
		calls = append(calls, s.calls...)
		p.forget(s)
		return true
	})
	return calls
}

// conns returns the connections that wait for reads.
func (p *pool) conns() map[uint64]bool {
	conns := map[uint64]bool{}
	for _, s := range slices.Concat(p.started, p.queued) {
		for _, c := range s.calls {
			conns[c.conn] = true
		}
	}
	return conns
}

// forget stops counting a read.
func (p *pool) forget(s *shortRead) {
	p.items -= s.items
	p.quota.Release(s.lane.holder, s.bytes)
}

// workersOf returns how many jobs of a pool may run now.
func (q *jobs) workersOf(pool int) int {
	switch {
	case pool == idCheckPool:
		return checkWorkers
	case q.pools[idCheckPool].items > checkBacklog:
		return 1
	}
	return poolWorkers
}

// nextBatch returns a job of a pool that may start now, or nil.
func (r *Replica) nextBatch() *Job {
	for i := range r.jobs.pools {
		p, limit := &r.jobs.pools[i], r.jobs.workersOf(i)
		if len(p.queued) == 0 || p.workers >= limit {
			continue
		}
		if batch := p.take(limit-p.workers, r.options.Unsent); len(batch) > 0 {
			return p.start(batch, r.state, r.options.Damage)
		}
	}
	return nil
}
