package raftgroup

import (
	"strings"

	"go.etcd.io/raft/v3"

	"raftbank/internal/core/shard"
)

// A leader does more work than a follower, so clusters that share machines should have their
// leaders on different machines. Each cluster has a preferred leader, which is derived from the
// addresses alone. Any other leader hands over once the preferred leader has been fit to lead for a
// while. Elections ignore the preference.

const (
	// steadyFitTicks is how long the preferred leader must have been fit without a break: 10 s.
	steadyFitTicks = 200
	// The pause between a server's attempts grows from a minute to a day. That bounds the cost of a
	// preferred leader that keeps failing, and of configurations that disagree.
	firstSpreadPauseTicks = 1200
	maxSpreadPauseTicks   = 24 * 60 * firstSpreadPauseTicks
	spreadPauseGrowth     = 4
	// noticeableSyncNs is the duration of a sync below which disks are not compared.
	noticeableSyncNs = slowSyncNs / 10
)

// PreferredLeader returns the server that should lead a cluster. In order, each cluster takes the
// host with the fewest leaders, so a new cluster changes no earlier choice. It returns 0 if the
// choice does not matter: the cluster has only one host, or shares none with another cluster.
func PreferredLeader(t *shard.Topology, id shard.ID) shard.ServerID {
	if !competesForHosts(t, id) {
		return 0
	}
	leaders := map[string]int{}
	for _, c := range t.Clusters {
		best := c.Servers[0]
		for _, s := range c.Servers {
			if leaders[hostOf(s)] < leaders[hostOf(best)] {
				best = s
			}
		}
		if c.Shard == id {
			return best.ID
		}
		leaders[hostOf(best)]++
	}
	panic("unreachable: the topology has the cluster")
}

// competesForHosts reports whether a cluster has several hosts, and shares one with another cluster.
func competesForHosts(t *shard.Topology, id shard.ID) bool {
	own := map[string]bool{}
	for _, s := range t.Cluster(id).Servers {
		own[hostOf(s)] = true
	}
	for _, c := range t.Clusters {
		for _, s := range c.Servers {
			if c.Shard != id && own[hostOf(s)] {
				return len(own) > 1
			}
		}
	}
	return false
}

func hostOf(s shard.Server) string {
	return strings.ToLower(s.Addr[:max(strings.LastIndexByte(s.Addr, ':'), 0)])
}

// spread decides when a leader hands over to the preferred one.
type spread struct {
	fitTicks   int    // how long the preferred leader has been fit without a break
	pauseTicks uint64 // after the last attempt
	retryAt    uint64 // tick
}

// due is called at every tick, and reports whether an attempt may be made.
func (s *spread) due(now uint64, fit bool) bool {
	s.fitTicks++
	if !fit {
		s.fitTicks = 0
	}
	return s.fitTicks >= steadyFitTicks && now >= s.retryAt
}

func (s *spread) attempted(now uint64) {
	if now > s.retryAt+maxSpreadPauseTicks {
		s.pauseTicks = 0 // the earlier trouble is over
	}
	s.pauseTicks = max(s.pauseTicks*spreadPauseGrowth, firstSpreadPauseTicks)
	s.pauseTicks = min(s.pauseTicks, maxSpreadPauseTicks)
	s.retryAt = now + s.pauseTicks
	s.fitTicks = 0
}

// YieldTo hands leadership to the preferred server when that is due. The caller calls it at every
// tick, with 0 if no server is preferred.
func (g *Group) YieldTo(preferred shard.ServerID) {
	f := &g.fitness
	fit := preferred != 0 && preferred != g.options.Server && g.FitToLead(preferred)
	if !f.spread.due(g.now, fit) {
		return
	}
	slower := f.reports[preferred].syncNs > max(fasterBy*f.syncs.medianNs, noticeableSyncNs)
	copying := len(g.members.current.Learners) > 0 // a new leader would begin the copy again
	if slower || copying || g.node.BasicStatus().LeadTransferee != raft.None {
		return
	}
	f.spread.attempted(g.now)
	g.Counters["spreading_handovers"]++
	g.out.Event(LevelInfo, "handing over leadership to spread the leaders over the machines", "to", uint64(preferred))
	to, _ := g.members.of(preferred)
	g.node.TransferLeader(to)
}
