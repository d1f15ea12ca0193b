package replica

import (
	"slices"

	"raftbank/internal/support/invariant"
)

const (
	// auditPauseFactor sets the pause between audits. After withholding for n ticks, a shard does
	// not withhold again for auditPauseFactor*n ticks. Audits thus take at most a tenth of the
	// time, however many clients request them.
	auditPauseFactor = 9
	// auditorTimeoutTicks is how long a client that waits for an audit number keeps its place in
	// the queue without asking again. Auditors ask at least every 500 ms.
	auditorTimeoutTicks = 14
	// pauseSkewTicks is how much longer the first shard waits before it allocates a number, because
	// the other shards' pauses may end slightly later than its own.
	pauseSkewTicks = 2
	// maxAuditors bounds the clients that wait for a number.
	maxAuditors = 1024
)

// auditPace is the rate limit on audits. It allows one at a time, with a pause after each. Its
// state is volatile, and correctness does not depend on it, because it only delays proposals.
type auditPace struct {
	withholds  bool   // whether the shard was withholding at the last call of observe
	began      uint64 // tick at which the shard began to withhold
	pauseUntil uint64 // no BARRIER is proposed before this tick

	// Only the first shard, which allocates the audit numbers, uses these fields.
	allocatedAt uint64    // tick of the last allocation; 0 once that audit has begun
	waiting     []auditor // in order of arrival
}

// auditor is a client that waits for an audit number.
type auditor struct {
	conn  uint64
	asked uint64 // tick of its latest request
}

// observe records whether the shard is withholding at tick now, and starts the pause when the
// withholding ends. A partial tick counts as a whole one.
func (p *auditPace) observe(now uint64, withholds bool) {
	switch {
	case withholds && !p.withholds:
		p.began, p.allocatedAt = now, 0
	case !withholds && p.withholds:
		// Withholding outlasts the timeout only if the shard had no majority. That is not the
		// auditor's fault, so the excess does not lengthen the pause.
		p.pauseUntil = now + auditPauseFactor*min(now-p.began+1, auditTimeoutTicks+1)
	}
	p.withholds = withholds
}

// busy reports whether a new audit has to wait, for a running audit or for the pause after one.
func (p *auditPace) busy(now uint64) bool { return p.withholds || now < p.pauseUntil }

// mayAllocate reports whether a client may have the next audit number now. If not, the client joins
// the queue or keeps its place in it. Numbers are allocated in order of arrival.
func (p *auditPace) mayAllocate(conn, now uint64) bool {
	p.waiting = slices.DeleteFunc(p.waiting, func(a auditor) bool { return now-a.asked > auditorTimeoutTicks })
	i := slices.IndexFunc(p.waiting, func(a auditor) bool { return a.conn == conn })
	if i < 0 {
		if len(p.waiting) == maxAuditors {
			return false
		}
		i = len(p.waiting)
		p.waiting = append(p.waiting, auditor{conn: conn})
	}
	p.waiting[i].asked = now
	waits := p.allocatedAt != 0 && now-p.allocatedAt < auditTimeoutTicks
	if i > 0 || waits || p.withholds || now < p.pauseUntil+pauseSkewTicks {
		invariant.Sometimes("replica: an audit waits for another one")
		return false
	}
	p.waiting = slices.Delete(p.waiting, 0, 1)
	p.allocatedAt = now
	return true
}

// close removes a closed connection from the queue.
func (p *auditPace) close(conn uint64) {
	p.waiting = slices.DeleteFunc(p.waiting, func(a auditor) bool { return a.conn == conn })
}
