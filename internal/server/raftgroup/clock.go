package raftgroup

import (
	"slices"
)

// SetClock records the reading of this server's wall clock, in Unix nanoseconds.
func (g *Group) SetClock(ns int64) {
	g.clocks[g.options.Server] = ns
	g.reads.distance.clockNs = ns
}

// Time returns the latest instant that the clocks of a majority are known to have passed, in Unix
// nanoseconds. A minority of wrong clocks therefore cannot move it forward. It returns 0 until this
// server has heard from a majority. Added servers count only once they vote.
func (g *Group) Time() int64 {
	n := len(g.options.Cluster.Servers) - len(g.Pending())
	times := make([]int64, 0, n)
	for s, ns := range g.clocks { // order does not matter: they are sorted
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
