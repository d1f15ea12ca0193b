package raftgroup

const (
	// longTripNs is the round trip to a majority from which followers are distant.
	longTripNs = 10e6
	// sampleTicks is the time between two samples that count: 150 ms. It is no multiple of the
	// usual period of a CPU quota, so samples do not always meet a throttled process.
	sampleTicks = 3
	// distantScore is the score from which followers are distant. Reaching it takes about 5 s.
	distantScore = 32
	maxScore     = 2 * distantScore
)

// distance tells a long network path from a busy machine. Its samples are read points, which take
// one round trip to a majority and no write. It affects only speed, never an outcome.
//
// Load can only make a round trip longer, so a single short one proves that the network is fast.
// A long one is evidence of distance only if the leader was idle for that long meanwhile.
type distance struct {
	score    int
	scoredAt uint64 // tick
	clockNs  int64
	busyNs   int64 // of the event loop, in total
}

func (d *distance) long() bool { return d.score >= distantScore }

// departure is when a round trip began.
type departure struct{ clockNs, busyNs int64 }

func (d *distance) depart() departure { return departure{clockNs: d.clockNs, busyNs: d.busyNs} }

// arrive takes a round trip that began at a tick and has just ended.
func (d *distance) arrive(from departure, tick uint64) {
	tookNs := d.clockNs - from.clockNs
	if tookNs < longTripNs {
		d.score = 0
		return
	}
	if tick < d.scoredAt+sampleTicks { // one stall delays many read points
		return
	}
	d.scoredAt = tick
	if idleNs := tookNs - (d.busyNs - from.busyNs); idleNs >= longTripNs {
		d.score = min(d.score+1, maxScore)
	} else {
		d.score = max(d.score-2, 0)
	}
}

// Busy reports how long the event loop has worked or written since it last waited for input.
func (g *Group) Busy(ns int64) { g.reads.distance.busyNs += ns }

// Distant reports whether this leader's round trip to a majority is long because of the network.
func (g *Group) Distant() bool { return g.reads.distance.long() }

// sampleDistance asks for a read point if no read has done so lately. That happens in the first
// turn of a tick, so it shares a frame with the tick's heartbeat.
func (g *Group) sampleDistance() {
	if g.now >= g.reads.askedAt+sampleTicks && g.IsLeader() && g.OwnTermApplied() {
		g.ReadPoint()
	}
}
