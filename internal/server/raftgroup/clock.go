package raftgroup

import (
	"slices"

	"raftbank/internal/core/shard"
)

// SetClock records the reading of this server's wall clock, in Unix nanoseconds.
func (g *Group) SetClock(ns int64) {
	g.clocks[g.options.Server] = ns
	g.reads.distance.clockNs = ns
}

// OwnClock returns the last value from SetClock.
func (g *Group) OwnClock() int64 { return g.clocks[g.options.Server] }

// noteClock records the clock reading in a peer's frame.
func (g *Group) noteClock(from shard.ServerID, ns int64) {
	g.clocks[from] = ns
	for _, p := range g.reads.waiting {
		if p.clocks != nil {
			p.clocks[from] = max(p.clocks[from], ns) // a late frame must not undo a reply
		}
	}
}

// AskClocks is like ReadIndex, and also collects the clock readings that arrive until the request
// is confirmed. By then, a majority has sent readings that it took after this call.
func (g *Group) AskClocks() *ReadIndex {
	p := g.ReadIndex()
	p.clocks = map[shard.ServerID]int64{g.options.Server: g.OwnClock()}
	return p
}

// TimeOf is like Time, for the readings that a request of AskClocks has collected.
func (g *Group) TimeOf(p *ReadIndex) int64 { return g.majorityTime(p.clocks) }

// Time returns the latest instant that the clocks of a majority are known to have passed, in Unix
// nanoseconds. A minority of wrong clocks therefore cannot move it forward. It returns 0 until this
// server has heard from a majority. Added servers count only once they vote.
func (g *Group) Time() int64 { return g.majorityTime(g.clocks) }

func (g *Group) majorityTime(clocks map[shard.ServerID]int64) int64 {
	n := len(g.options.Cluster.Servers) - len(g.Pending())
	times := make([]int64, 0, n)
	for s, ns := range clocks { // order does not matter: they are sorted
		if !g.members.pending(s) {
			times = append(times, ns)
		}
	}
	if len(times) <= n/2 {
		return 0
	}
	slices.Sort(times)
	return times[len(times)-1-n/2]
}
