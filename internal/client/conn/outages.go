package conn

import (
	"slices"

	"raftbank/internal/client/session"
	"raftbank/internal/core/shard"
)

// publishOutages makes the engine's view of the clusters' health available to other goroutines.
func (l *loop) publishOutages() {
	was, now := *l.c.outages.Load(), l.driver.Outages()
	if slices.Equal(was, now) {
		return
	}
	l.c.outages.Store(new(now))
	report := l.c.Options.Hook.Health
	if report == nil {
		return
	}
	for _, o := range was {
		if !l.c.Down(o.Shard) {
			report(o.Shard, false, 0)
		}
	}
	for _, o := range now {
		report(o.Shard, true, o.UnreachedLeader)
	}
}

// Down reports whether a cluster is known to be silent or without a leader.
func (c *Conn) Down(s shard.ID) bool {
	return slices.ContainsFunc(*c.outages.Load(), func(o session.Outage) bool { return o.Shard == s })
}

// RestAreDown reports whether every cluster that has not answered is down. answered is in the order
// of the view's topology.
func (v *View) RestAreDown(answered []bool) bool {
	for i := range v.Topology.Clusters {
		if !answered[i] && !v.Down(v.Topology.Clusters[i].Shard) {
			return false
		}
	}
	return true
}
