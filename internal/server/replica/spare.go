package replica

const (
	// headroom is how much idle time is kept for each unit of time that writes take. A payment needs
	// more processor time outside the leader's loop than in it, often on the same machine.
	headroom = 3
	// maxSpareUs bounds spareTime.us in both directions. A change of the load therefore takes effect
	// within about two ticks, and one slow turn is forgotten as quickly.
	maxSpareUs = 100_000
	// maxWaitsToLend is the number of reads that may wait for other shards while lists still borrow.
	// Such reads do their work when the wait ends, possibly all in one turn.
	maxWaitsToLend = 128
	// maxJobBytesToLend is how much a token may have in the pools for lists and still borrow. That is
	// about 60 long pages or 240 short ones. A job runs even if the spare time has ended meanwhile.
	maxJobBytesToLend = 1 << 20
)

// spareTime measures whether writes leave the event loop time. While they do, a leader lends that
// time to lists and pages of events, which are then limited only by turnWork and by their workers.
type spareTime struct {
	// us is the recent time that the loop has waited, minus headroom times the time that it has worked
	// on writes. Lending goes on while it is positive. Reads can thus fill the loop of an idle leader,
	// and borrow less as writes grow, until those take a quarter of the time.
	us int64
	// wrote is set if an entry was written or applied since the last report. All work then counts as
	// that of writes, except queryWork, which is that of the queries served since.
	wrote     bool
	queryWork int
}

func (s *spareTime) add(workedUs, waitedUs int64) {
	var writesUs int64
	if s.wrote {
		writesUs = max(workedUs-int64(s.queryWork), 0)
	}
	s.us = min(max(s.us+waitedUs-headroom*writesUs, -maxSpareUs), maxSpareUs)
	s.wrote = false
	s.queryWork = 0
}

// AddLoopTime reports how long the event loop has worked, and how long it has waited, since the last
// call. A wait for a sync of the log counts as waiting, because it takes no processor. A replica that
// gets no reports lends no time.
func (r *Replica) AddLoopTime(workedNs, waitedNs int64) {
	lent := r.mayLend()
	r.queries.spare.add(workedNs/1e3, waitedNs/1e3)
	if !lent && r.mayLend() {
		r.queries.resumeBorrowers()
	}
}

// mayLend reports whether queries may borrow time now. A follower lends none, because nothing tells it
// whether the leader is waiting for it.
func (r *Replica) mayLend() bool {
	waits := r.settling.count[settleRead] + len(r.lead.finalWaits)
	return r.queries.spare.us > 0 && r.lead.participant != nil && waits < maxWaitsToLend
}

// lendsTo reports whether a query may borrow time now.
func (r *Replica) lendsTo(q *queuedQuery) bool {
	if !q.isList() && q.class != eventQuery || !r.mayLend() {
		return false
	}
	jobBytes := 0
	for _, id := range []poolID{pagePool, longPagePool, searchPool, eventPool} {
		jobBytes += r.jobs.pools[id].quota.Held(q.backlog.holder)
	}
	return jobBytes < maxJobBytesToLend
}

// borrows reports whether a query whose turn has come uses spare time. A list prefers that, which
// leaves the allowance to the requests that cannot borrow. A page of events first uses its allowance,
// because its job then need not pause.
func (r *Replica) borrows(q *queuedQuery) bool {
	b := q.backlog
	return r.lendsTo(q) && (q.isList() || !b.rotation.allowance.permits(b.holder))
}

// resumeBorrowers lets the next turn check again whether queries may borrow.
func (q *queries) resumeBorrowers() {
	q.classes[expensiveQuery].stalled = false
	q.classes[eventQuery].stalled = false
}
