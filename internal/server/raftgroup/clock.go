package raftgroup

import (
	"slices"
)

// SetClock tells what this server's wall clock says, in Unix nanoseconds.
func (g *Group) SetClock(ns int64) {
	g.clocks[g.options.Server] = ns
	g.reads.distance.clockNs = ns
}

// Time returns the latest instant that the clocks of a majority have passed, as far as this server has heard, in Unix nanoseconds; 0: it has not
// heard enough. So no single clock can move it.
func (g *Group) Time() int64 {
	n := len(g.options.Cluster.Servers) - len(g.Pending())
	times := make([]int64, 0, n)
	for s, ns := range g.clocks { // order does not show: they are sorted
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
