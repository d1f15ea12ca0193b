package raftgroup

// A read of the history or the id index runs outside the event loop, so Raft does not notice if it
// hangs. But retries of that read soon occupy all workers, and other callers fail too. A leader
// therefore hands over, as it does for slow syncs (fitness.go).

const (
	// HungReadTicks is the duration at which a single read counts as hung: 2 s.
	HungReadTicks = 40
	// hungShownTicks is how long a hung read is reported after it has returned: 2 minutes, which is
	// twice Prometheus's default scrape interval.
	hungShownTicks = 2400
)

// hungRead is the latest read that has hung.
type hungRead struct {
	ticks  uint64 // how long it has lasted; 0 if there is none to report
	seenAt uint64 // the last tick at which it was open
	open   bool
}

// SetLongestRead records for how many ticks the oldest open read of the history or the id index has
// lasted. The caller calls it at every tick.
func (g *Group) SetLongestRead(ticks uint64) {
	h := &g.fitness.hungRead
	wasOpen := h.open
	h.open = ticks >= HungReadTicks
	switch {
	case h.open:
		h.ticks = ticks
		h.seenAt = g.now
	case g.now-h.seenAt > hungShownTicks:
		h.ticks = 0
	}
	if h.open && !wasOpen {
		g.out.Event(LevelWarn, "a read of the history or the id index has stalled: check the disk")
	}
}

// ReadHangs reports whether a read has been open for HungReadTicks.
func (g *Group) ReadHangs() bool { return g.fitness.hungRead.open }

// StalledReadTicks returns the duration of the latest hung read, or 0 if there is none to report.
func (g *Group) StalledReadTicks() uint64 { return g.fitness.hungRead.ticks }

// yieldIfReadHangs hands over to a fit follower. This server then rests, so that leadership does not
// circle if the same read hangs on all servers.
func (g *Group) yieldIfReadHangs() {
	f := &g.fitness
	if !f.hungRead.open {
		return
	}
	if g.yieldToFitFollower("handing over leadership because a read of the disk has stalled") {
		f.restUntil = g.now + restTicks
		g.Counters["slow_disk_handovers"]++
	}
}
