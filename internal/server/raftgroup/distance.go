package raftgroup

const (
	// longTripNs is the shortest round trip to a majority that counts as long: 10 ms.
	longTripNs = 10e6
	// sampleTicks is the minimum time between two scored samples: 150 ms. It is not a multiple of
	// the usual period of a CPU quota, so that samples do not always hit a throttled process.
	sampleTicks = 3
	// distantScore is the score at which followers count as distant. Reaching it takes about 5 s.
	distantScore = 32
	maxScore     = 2 * distantScore
)

// distance distinguishes a long network path from a busy machine. Its samples are read index
// requests, which take one round trip to a majority and no write. The result affects only
// performance, never an outcome.
//
// Load can only make a round trip longer, so a single short round trip proves that the network is
// fast. A long round trip is evidence of distance only if the leader was idle for at least
// longTripNs of it.
type distance struct {
	score    int
	scoredAt uint64 // tick at which the last scored round trip began
	clockNs  int64  // the last value from SetClock
	busyNs   int64  // the total time that the event loop has been busy
}

func (d *distance) long() bool { return d.score >= distantScore }

// departure has the values of clockNs and busyNs at the start of a round trip.
type departure struct{ clockNs, busyNs int64 }

func (d *distance) depart() departure { return departure{clockNs: d.clockNs, busyNs: d.busyNs} }

// arrive scores a round trip that has just ended. from and tick describe its start.
func (d *distance) arrive(from departure, tick uint64) {
	tookNs := d.clockNs - from.clockNs
	if tookNs < longTripNs {
		d.score = 0
		return
	}
	if tick < d.scoredAt+sampleTicks { // one stall delays many reads, and must count once
		return
	}
	d.scoredAt = tick
	if idleNs := tookNs - (d.busyNs - from.busyNs); idleNs >= longTripNs {
		d.score = min(d.score+1, maxScore)
	} else {
		d.score = max(d.score-2, 0)
	}
}

// AddBusyTime records how long the event loop has worked or written since it last waited for input.
func (g *Group) AddBusyTime(ns int64) { g.reads.distance.busyNs += ns }

// Distant reports whether this leader's round trip to a majority is long because of the network.
func (g *Group) Distant() bool { return g.reads.distance.long() }

// sampleDistance requests a read index if no read has done so recently. That happens in the first
// turn of a tick, so the request shares a frame with the tick's heartbeat.
func (g *Group) sampleDistance() {
	if g.now >= g.reads.askedAt+sampleTicks && g.IsLeader() && g.OwnTermApplied() {
		g.ReadIndex()
	}
}
