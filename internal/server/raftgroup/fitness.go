package raftgroup

import (
	"cmp"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"raftbank/internal/core/shard"
)

// Every request waits for the leader's disk, but only for the fastest followers that complete a
// majority. A leader with a slow disk therefore hands over to a follower that is fit to lead and
// clearly faster. It uses Raft's ordinary leadership transfer, so a wrong decision costs time but
// never safety.
//
// Two rules keep leadership from flapping. A slow follower is not fit, so nothing happens if all
// disks are slow. A server that has handed over is not fit for a while either, in case leading is
// what made it slow.

const (
	// fasterBy is the factor by which a successor's syncs must be faster.
	fasterBy = 4
	// confirmSyncs is how many consecutive slow syncs a leader waits, with a faster successor
	// available at each, before it hands over. If all disks slow down, that gives the followers
	// time to report it, and the leader stays in place.
	confirmSyncs = 5
	// retryYieldTicks is the pause between attempts, because a failed one delays payments: 30 s.
	retryYieldTicks = 600
	// retryDamagedTicks is the pause on a damaged server, or while a read hangs. It is shorter, because
	// callers or a replacement may be waiting for a leader that can serve them: 5 s.
	retryDamagedTicks = 100
	// cooldownTicks is how long a server is not fit after it has handed over: 10 minutes.
	cooldownTicks = 12_000
	// maxFitLag is the number of committed entries that a fit server may still have to store, and
	// also the number that it may still have to apply.
	maxFitLag = 256
	// cooldownReport is the report of a server that is unfit only because of its cooldown.
	cooldownReport uint64 = 1 << 63
)

// fitness is what a replica knows about which servers should lead.
type fitness struct {
	syncs     syncTimes
	hungRead  hungRead
	repairing bool                         // see SetRepairing
	damaged   bool                         // see SetDamaged
	indexing  bool                         // see SetIndexing
	reports   map[shard.ServerID]fitReport // of followers
	// outpaced counts the consecutive slow syncs at which a faster follower was available.
	outpaced int
	// retryAt is the earliest tick for another attempt to hand over. Until cooldownUntil, this server
	// reports itself as not fit.
	retryAt, cooldownUntil uint64
	spread                 spread
}

// fitReport is what a follower reports about itself in each heartbeat response.
type fitReport struct {
	fit      bool
	cooldown bool   // it would be fit otherwise
	syncNs   int64  // 0 if not measured
	at       uint64 // tick of arrival
}

// inCooldown reports whether this server has recently handed over because of its disk.
func (g *Group) inCooldown() bool { return g.now < g.fitness.cooldownUntil }

// SetIndexing says whether this server is rebuilding its search index. As leader, it would fail
// searches and totals, so it reports a cooldown, during which it leads only as a last resort.
func (g *Group) SetIndexing(indexing bool) { g.fitness.indexing = indexing }

// healthy reports whether this server knows of no reason why it should not lead, except a cooldown.
func (g *Group) healthy() bool {
	f := &g.fitness
	current := g.disk.lastApplied().Index+maxFitLag >= g.commit()
	diskWorks := !f.damaged && !f.syncs.slow && !f.hungRead.open
	return current && !g.LogInDoubt() && diskWorks && g.OwnAlarm() == ""
}

// addFitReport adds this server's report to a heartbeat response. It uses RejectHint, which Raft
// ignores in that message. 0 and cooldownReport mean not fit, and any other value is the duration of a
// sync plus 1.
func (g *Group) addFitReport(m *raftpb.Message) {
	if m.GetType() != raftpb.MsgHeartbeatResp || !g.healthy() {
		return
	}
	if g.inCooldown() || g.fitness.indexing {
		m.RejectHint = new(cooldownReport)
		return
	}
	s := &g.fitness.syncs
	value := uint64(1)
	if s.medianNs > 0 {
		value += uint64(max(s.medianNs, s.lastNs)) // the median is late in showing a slowdown
	}
	m.RejectHint = &value
}

// noteFitReport records the report that a follower's addFitReport has added.
func (g *Group) noteFitReport(from shard.ServerID, m *raftpb.Message) {
	if m.GetType() != raftpb.MsgHeartbeatResp {
		return
	}
	value := int64(m.GetRejectHint())
	g.fitness.reports[from] = fitReport{
		fit: value > 0, cooldown: m.GetRejectHint() == cooldownReport, syncNs: max(value, 1) - 1, at: g.now,
	}
}

// FitToLead reports whether a server is a voter that is up to date, has no alarm, damage or slow disk,
// and has not recently handed over because of its disk. Only a leader knows this of other servers.
func (g *Group) FitToLead(s shard.ServerID) bool {
	id, voter := g.members.of(s)
	if id == g.id {
		return voter && g.healthy() && !g.inCooldown()
	}
	return g.fitness.reports[s].fit && g.keepsUp(s)
}

// fitAfterCooldown reports whether a follower would be fit to lead without its cooldown.
func (g *Group) fitAfterCooldown(s shard.ServerID) bool {
	return g.fitness.reports[s].cooldown && g.keepsUp(s)
}

// keepsUp reports whether a follower of this leader is a voter that is up to date, and whose report
// is recent.
func (g *Group) keepsUp(s shard.ServerID) bool {
	id, voter := g.members.of(s)
	if !voter || !g.IsLeader() || g.now-g.fitness.reports[s].at > ElectionTicks {
		return false
	}
	pr := g.progress(id)
	return pr.State == tracker.StateReplicate && pr.Match+maxFitLag >= g.commit()
}

// fasterFollower returns the fastest follower that is fit and clearly faster, or raft.None.
func (g *Group) fasterFollower() (best uint64) {
	limitNs := g.fitness.syncs.medianNs / fasterBy
	for _, id := range g.members.current.Voters {
		ns := g.fitness.reports[ServerOf(id)].syncNs
		if ns > 0 && ns <= limitNs && g.FitToLead(ServerOf(id)) {
			best, limitNs = id, ns
		}
	}
	return best
}

// neededForMajority reports whether the other voters that answer are no majority. Every request
// then waits for this server's disk with any leader, and an election would only add a pause.
func (g *Group) neededForMajority() bool {
	others := g.members.votersHeard(ElectionTicks) - 1
	return others <= len(g.members.current.Voters)/2
}

// compareDisks counts the slow syncs at which a faster follower was available. It runs after each
// sync instead of each tick, so that an idle leader never acts on old measurements.
func (g *Group) compareDisks() {
	f := &g.fitness
	switch {
	case !f.syncs.slow || g.now < f.retryAt || g.fasterFollower() == raft.None || g.neededForMajority():
		f.outpaced = 0
	case f.syncs.lastNs >= slowSyncNs:
		f.outpaced++
	}
}

// tickFitness hands over once compareDisks has found a successor often enough.
func (g *Group) tickFitness() {
	f := &g.fitness
	f.syncs.expire(g.now)
	g.yieldIfDamaged()
	g.yieldIfReadHangs()
	if f.outpaced < confirmSyncs {
		return
	}
	f.outpaced = 0
	to := g.fasterFollower()
	if to == raft.None || g.node.BasicStatus().LeadTransferee != raft.None {
		return
	}
	f.retryAt = g.now + retryYieldTicks
	f.cooldownUntil = g.now + cooldownTicks
	g.Counters["slow_disk_handovers"]++
	g.out.Event(LevelWarn, "handing over leadership to a server with a faster disk", "to", uint64(ServerOf(to)),
		"median_sync_ms", f.syncs.medianNs/1e6, "its_sync_ms", f.reports[ServerOf(to)].syncNs/1e6)
	g.node.TransferLeader(to)
}

// OwnAlarm describes an alarm about this server itself, or returns "". The alarm for differing
// states is not included, because healthy servers raise it too, and the server that is wrong stops.
func (g *Group) OwnAlarm() string {
	alarm := cmp.Or(g.alarm, g.disks.own)
	if alarm == "" && g.fitness.repairing {
		return "the server is repairing its history from other servers: see raftbank status"
	}
	return alarm
}

// SetRepairing records whether the history has damage that another server may be able to repair.
// Damage that all servers share does not count, because it is no reason to prefer another leader.
func (g *Group) SetRepairing(repairing bool) { g.fitness.repairing = repairing }

// SetDamaged records whether this server may be unable to supply followers with its checkpoint or
// log. A damaged server leads only while no other server is fit to lead.
func (g *Group) SetDamaged(damaged bool) { g.fitness.damaged = damaged }

func (g *Group) yieldIfDamaged() {
	if g.fitness.damaged {
		g.yieldToFollower(g.FitToLead, "handing over leadership to a server without damage")
	}
}

// yieldToFollower starts a handover and logs the event, unless it is too early for another attempt or
// no follower is suitable. It reports whether it did. This server must not be suitable itself.
func (g *Group) yieldToFollower(suitable func(shard.ServerID) bool, event string) bool {
	f := &g.fitness
	if g.now < f.retryAt || g.node.BasicStatus().LeadTransferee != raft.None {
		return false
	}
	for _, id := range g.members.current.Voters {
		if suitable(ServerOf(id)) {
			f.retryAt = g.now + retryDamagedTicks
			g.out.Event(LevelWarn, event, "to", uint64(ServerOf(id)))
			g.node.TransferLeader(id)
			return true
		}
	}
	return false
}
