package replica

import (
	"raftbank/internal/serverapi/query"
	"raftbank/internal/support/quota"
)

// Pages of events have their own goroutines and their own quota, so they wait for no other job.
const (
	// MaxRunningPages is how many pages are built at once, in addition to MaxRunningJobs.
	MaxRunningPages = 2
	// maxQueuedPages is the quota of pages that wait or run. One token holder can use half of it.
	maxQueuedPages = 1024
)

func (l lane) buildsPages() bool { return l.kind == query.Events.Number }

// quotaOf returns the quota that the calls of a lane use, and its size.
func (q *jobs) quotaOf(l lane) (*quota.Quota, int) {
	if l.buildsPages() {
		return q.pages, maxQueuedPages
	}
	return q.scans, maxQueuedScans
}

// pageWaits reports whether j builds a page of events and cannot start yet. It waits for a free
// goroutine, and for its connection to drain earlier pages, which would otherwise pile up in
// memory. unsent may be nil.
func (q *jobs) pageWaits(j *Job, unsent func(conn uint64) int) bool {
	if !j.lane.buildsPages() {
		return false
	}
	pages := 0
	for _, other := range q.running {
		if other.lane.buildsPages() {
			pages++
		}
	}
	return pages == MaxRunningPages || unsent != nil && unsent(j.calls[0].conn) > maxUnsentBytes
}
