package replica

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
)

// This file keeps track of the clients that wait for jobs.

// scanTimeoutTicks is how long a scan stays queued: 10 s, the default deadline of a report. Clients
// do not report that they have given up, so the scan is dropped with BUSY. A client that is still
// waiting then retries.
const scanTimeoutTicks = 200

// continuedBytes estimates the memory for each item of a page that waits for further rows.
const continuedBytes = 1024

// scanKey identifies a query. A retry on the same connection has the same key.
type scanKey struct {
	conn      uint64
	digest    [sha256.Size]byte // of the request without its number
	unsettled bool              // as in view.View
}

func scanKeyOf(c call, m wire.QueryRequest, unsettled bool) scanKey {
	m.Request = 0
	return scanKey{conn: c.conn, digest: sha256.Sum256(wire.Append(nil, &m)), unsettled: unsettled}
}

// scan queues the part of a request that runs outside the event loop, or replies BUSY. It returns
// the job, or nil if there is none.
func (r *Replica) scan(c call, kind wire.QueryKind, s *view.Scan) *Job {
	l := lane{holder: r.queries.holder(c.conn), kind: kind}
	if !r.admitScan(c, l) {
		return nil
	}
	j := &Job{calls: []call{c}, lane: l, queuedAt: r.Group.Now()}
	r.setScan(j, s)
	r.jobs.add(j)
	return j
}

// shortScan queues a scan with Items for the copies of a request, or replies BUSY. m is as in Job.
func (r *Replica) shortScan(calls []call, m wire.Message, s *view.Scan) {
	conn := calls[0].conn
	if !r.queries.connected(conn) {
		return
	}
	j := &Job{calls: calls, request: m, queuedAt: r.Group.Now()}
	r.setScan(j, s)
	bytes := continuedBytes * s.Items
	if m != nil {
		bytes = wire.MemoryOf(m)
	}
	p := &r.jobs.pools[pagePool]
	if s.Items <= idsPerRead {
		p = &r.jobs.pools[lookupPool]
	}
	if p.add(r.queries.holder(conn), bytes, &shortRead{Job: j, items: s.Items}) {
		return
	}
	r.throttled(conn, scansQuota)
	for _, c := range calls {
		r.busy(c, tooManyReads)
	}
}

// scanOnce is like scan, but lets one job answer a query and its retries. A retry cannot be
// distinguished from a new query with the same content, so no copy may get an answer that is older
// than its own read index. A queued job therefore switches to the newer scan, and a running job is
// shared only if no entry has been applied since its scan was created.
func (r *Replica) scanOnce(c call, m *wire.QueryRequest, s *view.Scan, unsettled bool) {
	key := scanKeyOf(c, *m, unsettled)
	applied, _ := r.state.Applied()
	for _, j := range slices.Concat(r.jobs.running, r.jobs.queued) {
		started := j.archive != nil
		if j.key != key || started && j.applied != applied {
			continue
		}
		if !r.admitScan(c, j.lane) {
			return
		}
		j.calls = append(j.calls, c)
		if !started {
			r.setScan(j, s)
		}
		return
	}
	if j := r.scan(c, m.Kind, s); j != nil {
		j.key = key
	}
}

// admitScan takes a call's share of the quota, or replies BUSY. It drops a call whose connection
// has ended while the call waited for its read index.
func (r *Replica) admitScan(c call, l lane) bool {
	if !r.queries.connected(c.conn) {
		return false
	}
	queued, size := r.jobs.quotaOf(l)
	if !queued.Take(l.holder, 1) {
		r.throttled(c.conn, scansQuota)
		r.busy(c, fmt.Sprintf("too many scans of the history are queued: one caller can have at most %d", size/2))
		return false
	}
	return true
}

// setScan makes j run s, which was created from the applied state. j must not have started.
func (r *Replica) setScan(j *Job, s *view.Scan) {
	version := r.state.Version()
	j.applied, _ = r.state.Applied()
	j.run = s.Run
	j.done = func() {
		calls := r.jobs.release(j)
		_, admin := j.request.(*wire.AdminRequest)  // it is about the server, under any table
		if !admin && r.state.Version() != version { // the answer would lack the accounts that have moved
			for _, c := range calls {
				r.wrongShard(c)
			}
			return
		}
		var v any
		var err error
		if j.failure == nil {
			j.failure = tryRead(r.options.Damage, func() { v, err = s.Answer(r.view()) })
		}
		if j.failure != nil {
			for _, c := range calls {
				r.delay(c, j.failure)
			}
		} else if len(calls) > 0 {
			r.concludeScan(calls, j.request, v, err)
		}
	}
}

// concludeScan replies with what Scan.Answer has returned, or queues the next scan.
func (r *Replica) concludeScan(calls []call, m wire.Message, v any, err error) {
	next, more := v.(*view.Scan)
	admin, isAdmin := m.(*wire.AdminRequest)
	switch {
	case err != nil:
		for _, c := range calls {
			r.answerWith(c, nil, err)
		}
	case more && next.Items > 0:
		r.shortScan(calls, m, next)
	case more: // it follows the short scan with which a search began
		r.scanOnce(calls[0], m.(*wire.QueryRequest), next, false)
	case isAdmin:
		r.answerAdmin(calls[0], admin, v, nil)
	default:
		r.answerWith(calls[0], v, nil)
		for _, c := range calls[1:] {
			r.answers.ok(c).Body = r.answers.ok(calls[0]).Body // encoded only once
		}
	}
}

// release removes and returns a job's calls, and frees their quota.
func (q *jobs) release(j *Job) []call {
	calls := j.calls
	j.calls = nil
	if j.lane.pooled { // its pool frees the quota
		return calls
	}
	queued, _ := q.quotaOf(j.lane)
	for range calls {
		queued.Release(j.lane.holder, 1)
	}
	return calls
}

// dropScans removes the queued scans that match, and returns their calls.
func (q *jobs) dropScans(match func(*Job) bool) (calls []call) {
	q.queued = slices.DeleteFunc(q.queued, func(j *Job) bool {
		if len(j.calls) == 0 || !match(j) {
			return false
		}
		calls = append(calls, q.release(j)...)
		return true
	})
	for i := range q.pools {
		calls = append(calls, q.pools[i].drop(func(j *Job) bool { return j.dropped || len(j.calls) > 0 && match(j) })...)
	}
	return slices.Compact(calls) // the reads of one request are usually adjacent
}

// close drops the scans of a connection that has ended. A running scan completes its page, which
// is not sent.
func (q *jobs) close(conn uint64) {
	gone := func(j *Job) bool { return len(j.calls) > 0 && j.calls[0].conn == conn }
	q.dropScans(gone)
	for _, j := range q.all() {
		if gone(j) {
			j.dropped = true
			q.release(j)
		}
	}
}

// expireScans rejects the scans that have been queued for scanTimeoutTicks.
func (r *Replica) expireScans() {
	expired := func(j *Job) bool { return r.Group.Now()-j.queuedAt >= scanTimeoutTicks }
	for _, c := range r.jobs.dropScans(expired) {
		r.busy(c, "the query has waited too long behind other scans of the history")
	}
}

// overdue returns the calls that have waited long enough for a keepalive.
func (q *jobs) overdue(now uint64) (calls []call) {
	for _, j := range q.all() {
		if now-j.queuedAt >= keepaliveTicks {
			calls = append(calls, j.calls...)
		}
	}
	return calls
}

// connected reports whether a connection that has sent a query is still open.
func (q *queries) connected(conn uint64) bool {
	return slices.ContainsFunc(q.classes[:], func(c rotation) bool { return c.all[conn] != nil })
}
