package replica

import (
	"slices"

	"raftbank/internal/support/invariant"
)

const (
	// restTimes is for how many times as long as it withheld a shard answers everybody before it withholds again: audits have a
	// tenth of the time at most, however many clients ask for them.
	restTimes = 9
	// auditorTicks is how long a client that waits for a number keeps its place in the line without asking again. An auditor
	// asks every 500 ms at least.
	auditorTicks = 14
	// othersTicks is by how much the rest of the other shards may end later than that of the first one.
	othersTicks = 2
	// maxAuditors bounds the line.
	maxAuditors = 1024
)

// auditPace lets the bank have one audit at a time, and time for others between them. What it holds is volatile, and no proof
// rests on it: it only says when a step is not proposed.
type auditPace struct {
	withholds bool
	began     uint64 // tick at which the shard began to withhold
	restsTo   uint64 // no BARRIER before this tick

	// At the first shard alone: the last number, and the auditors who wait for the next one, in their order.
	given uint64 // tick; 0: its audit has begun
	line  []auditor
}

type auditor struct {
	conn  uint64
	asked uint64 // tick
}

// see follows whether the shard withholds. A begun tick counts whole.
func (p *auditPace) see(now uint64, withholds bool) {
	switch {
	case withholds && !p.withholds:
		p.began, p.given = now, 0
	case !withholds && p.withholds:
		// That it took longer than a leader's patience was no auditor's fault: the shard had no majority.
		p.restsTo = now + restTimes*min(now-p.began+1, auditPatienceTicks+1)
	}
	p.withholds = withholds
}

// busy reports whether a new audit may not withhold now.
func (p *auditPace) busy(now uint64) bool { return p.withholds || now < p.restsTo }

// turn reports whether a client may have the next number. Those who ask get one in the order in which they came.
func (p *auditPace) turn(conn, now uint64) bool {
	p.line = slices.DeleteFunc(p.line, func(a auditor) bool { return now-a.asked > auditorTicks })
	i := slices.IndexFunc(p.line, func(a auditor) bool { return a.conn == conn })
	if i < 0 {
		if len(p.line) == maxAuditors {
			return false
		}
		i = len(p.line)
		p.line = append(p.line, auditor{conn: conn})
	}
	p.line[i].asked = now
	waits := p.given != 0 && now-p.given < auditPatienceTicks
	if i > 0 || waits || p.withholds || now < p.restsTo+othersTicks {
		invariant.Sometimes("replica: an audit waits for another one")
		return false
	}
	p.line = slices.Delete(p.line, 0, 1)
	p.given = now
	return true
}

// close gives a client's place to the next one.
func (p *auditPace) close(conn uint64) {
	p.line = slices.DeleteFunc(p.line, func(a auditor) bool { return a.conn == conn })
}
