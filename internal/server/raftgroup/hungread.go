package raftgroup

import "go.etcd.io/raft/v3/raftpb"

// A read of the history, the id index or the search index runs outside the event loop, so Raft does
// not notice if it hangs. But retries of that read soon occupy all workers, and other callers fail
// too. A leader therefore hands over, as it does for slow syncs (fitness.go).
//
// After a stall of all disks, each follower has led and handed over, and so is in its cooldown. As a
// last resort, a leader hands over to such a follower too. Neither of them does that again for
// cooldownTicks, so leadership does not circle if the same read is slow on all servers.

const (
	// HungReadTicks is the duration at which a single read counts as hung: 2 s.
	HungReadTicks = 40
	// lastResortTicks is how long a read must hang before a follower in cooldown takes over: 10 s.
	lastResortTicks = 200
	// hungShownTicks is how long a hung read is reported after it has returned: 2 minutes, which is
	// twice Prometheus's default scrape interval.
	hungShownTicks = 2400
)

// hungRead is the latest read that has hung.
type hungRead struct {
	ticks  uint64 // how long it has lasted; 0 if there is none to report
	seenAt uint64 // the last tick at which it was open
	open   bool
	// lastResortAt is the earliest tick for a handover to a follower in cooldown.
	lastResortAt uint64
}

// SetLongestRead records for how many ticks the oldest open read of the disk has lasted. files says
// what it reads, for the log. The caller calls it at every tick.
func (g *Group) SetLongestRead(ticks uint64, files string) {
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
		g.out.Event(LevelWarn, "a read has stalled: check the disk", "files", files)
	}
}

// ReadHangs reports whether a read has been open for HungReadTicks.
func (g *Group) ReadHangs() bool { return g.fitness.hungRead.open }

// StalledReadTicks returns the duration of the latest hung read, or 0 if there is none to report.
func (g *Group) StalledReadTicks() uint64 { return g.fitness.hungRead.ticks }

// yieldIfReadHangs hands over to a fit follower, or else to one in cooldown if that is due. This
// server then begins its cooldown, so that leadership does not circle if the read hangs everywhere.
func (g *Group) yieldIfReadHangs() {
	f := &g.fitness
	if !f.hungRead.open {
		return
	}
	if g.yieldToFollower(g.FitToLead, "handing over leadership because a read of the disk has stalled") || g.yieldAsLastResort() {
		f.cooldownUntil = g.now + cooldownTicks
		g.Counters["slow_disk_handovers"]++
	}
}

// yieldAsLastResort starts a handover to a follower in cooldown if that is due, and reports whether
// it did.
func (g *Group) yieldAsLastResort() bool {
	h := &g.fitness.hungRead
	if h.ticks < lastResortTicks || g.now < h.lastResortAt {
		return false
	}
	if !g.yieldToFollower(g.fitAfterCooldown, "handing over leadership to a server that recently gave it up, because a read of the disk is still stalled") {
		return false
	}
	h.lastResortAt = g.now + cooldownTicks
	return true
}

// noteLastResort keeps a server that is asked to lead during its cooldown from passing the
// leadership on to the next one in cooldown.
func (g *Group) noteLastResort(m *raftpb.Message) {
	if m.GetType() == raftpb.MsgTimeoutNow && g.inCooldown() {
		g.fitness.hungRead.lastResortAt = g.now + cooldownTicks
	}
}
