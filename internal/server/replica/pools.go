package replica

import (
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

// poolID names a pool. Each has its own workers, so that no job queues behind one of another pool.
type poolID uint8

const (
	// idCheckPool has id checks, for which every payment with a caller's id waits, and the inquiries
	// of other shards.
	idCheckPool poolID = iota
	// oldIDPool has the old rows of payments, of changes, and of other requests that name transfers.
	oldIDPool
	// lookupPool has queries for a few items, such as the hold of a capture or the payment of a refund.
	lookupPool
	pagePool     // statements and other lists of up to query.ShortPageLines
	longPagePool // longer ones, which cannot be interrupted and take long on a cold disk
	eventPool    // pages of events
	searchPool   // searches and totals, which use the index
	scanPool     // periods, reports and other queries that read a range of the history
	upkeepPool   // the server's own jobs: indexing, scrubbing and repair
	sumPool      // the stored sums for reports (summing.go)
	poolCount
)

const (
	// checkBacklog is the number of waiting ids above which id checks get most of the disk.
	checkBacklog = 64
	// workerItems is the number of items at which a worker takes no further jobs. It bounds the work
	// that is left for the event loop afterwards.
	workerItems = 256

	// poolBytes is the quota of a pool. A job is charged its request, jobBytes, and itemBytes for
	// each item.
	poolBytes = 32 << 20
	jobBytes  = 1024
	itemBytes = 64
	// These many jobs fill the quotas of scanPool and eventPool. One token holder can use half.
	maxQueuedScans      = 128
	maxQueuedEventPages = 1024
)

// poolLimits configure a pool.
type poolLimits struct {
	// workers is small, because a cloud disk has one budget for reads and for the syncs of the log.
	workers int
	// besideChecks replaces workers while id checks have more than checkBacklog ids waiting.
	besideChecks int
	// perOwner is the number of workers that one owner may occupy, or 0 for all.
	perOwner int
	// jobItems replaces the items of a job that does not know them.
	jobItems int
	// minJobBytes is the least that a job is charged.
	minJobBytes int
	// long marks jobs that can take more than a few milliseconds, and so pause for payments. A page
	// of events does so only beyond its guaranteed rate.
	long bool
	// uncached marks jobs whose rows every replica may read next, in apply. A cached copy would hide
	// damage until then.
	uncached bool
}

var limitsOfPools = [poolCount]poolLimits{
	idCheckPool:  {workers: 8, besideChecks: 8}, // they seldom need the disk
	oldIDPool:    {workers: 3, besideChecks: 1, uncached: true},
	lookupPool:   {workers: 3, besideChecks: 1},
	pagePool:     {workers: 3, besideChecks: 1},
	longPagePool: {workers: 2, besideChecks: 1, long: true},
	eventPool:    {workers: 2, besideChecks: 2, perOwner: 1, jobItems: workerItems, minJobBytes: poolBytes / maxQueuedEventPages},
	searchPool:   {workers: 3, besideChecks: 1, perOwner: 2, jobItems: workerItems / 8, long: true},
	scanPool:     {workers: 2, besideChecks: 2, perOwner: 1, jobItems: workerItems / 8, minJobBytes: poolBytes / maxQueuedScans, long: true},
	upkeepPool:   {workers: 1, besideChecks: 1, jobItems: workerItems, long: true},
	sumPool:      {workers: 1, besideChecks: 1, jobItems: workerItems, long: true},
}

// MaxWorkers returns how many workers a replica runs at once.
func MaxWorkers() (n int) {
	for _, limits := range limitsOfPools {
		n += limits.workers
	}
	return n
}

// poolOf returns the pool for a job of a query. items is as in view.Scan.
func poolOf(kind wire.QueryKind, items int) poolID {
	switch {
	case items > query.ShortPageLines:
		return longPagePool
	case items > idsPerJob:
		return pagePool
	case items > 0:
		return lookupPool
	case kind == query.Events.Number:
		return eventPool
	case kind == query.Search.Number, kind == query.PaymentTotals.Number:
		return searchPool
	}
	return scanPool
}

// freeWorkers returns how many more workers a pool may start now. The result can be negative.
func (q *jobs) freeWorkers(id poolID) int {
	p := &q.pools[id]
	if q.pools[idCheckPool].items > checkBacklog {
		return p.besideChecks - len(p.running)
	}
	return p.workers - len(p.running)
}
