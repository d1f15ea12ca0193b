package sim

import (
	"slices"

	"raftbank/internal/core/shard"
)

// The bank must stay correct whenever processes crash, links fail or disks break. During the safety
// phase, strike repeatedly picks a server and one of the faults that the run's plan enables
// (faults.go describes them). Transient faults end after a random time, crashed servers are
// restarted, and heal ends the remaining transient faults when the liveness phase begins.
//
// This file has the faults of processes and clocks. The others are in nemesisnet.go and
// nemesisdisk.go. docs/internals/simulation.md describes the fault model.

// nemesis injects faults and ends them. The name comes from Jepsen.
type nemesis struct {
	w   *world
	rng random
	// shielded is a shard that is exempt from faults until shieldUntil, because one of its servers
	// is being rolled back. Detection of a rollback is promised only while the other servers keep
	// running (docs/internals/protocol/lost-data.md).
	shielded    shard.ID
	shieldUntil int64
	rolledBack  bool // a run has at most one rollback
	// shardToStrand is a shard whose leader will be cut off from its peers (see strand) when the
	// shard next applies an audit's BARRIER entry, or 0.
	shardToStrand shard.ID
	replacing     replacing
	returned      oldDirectories
}

func newNemesis(w *world) *nemesis {
	n := &nemesis{w: w, rng: newRandom(w.o.Seed, "nemesis")}
	n.replacing.rng, n.replacing.chance = drawChance(w, faultReplace, "replacing", 0, 0.7, 1)
	n.returned.rng, n.returned.chance = drawChance(w, faultReturn, "returned", 0, 0.5, 1)
	return n
}

// strike injects a random fault of the plan, and schedules the next strike. While a shard is
// shielded, it injects only the faults of clients. It stops once loss.go has destroyed committed
// data.
func (n *nemesis) strike() {
	if n.w.faultsStopped || n.w.loss.struck {
		return
	}
	n.w.after(n.rng.between(0, 2*n.w.plan.faultEveryUs), n.strike)
	if len(n.w.plan.faults) == 0 {
		return
	}
	f, s := pick(n.rng, n.w.plan.faults), pick(n.rng, n.w.servers)
	if n.w.now < n.shieldUntil && f != faultClient && f != faultCrashPoint && f != faultSlowReader {
		return
	}
	n.cause(f, s)
}

// cause injects fault f, if that is possible now. Faults that need a target hit s or its shard.
func (n *nemesis) cause(f fault, s *server) {
	switch f {
	case faultPartition, faultOneWay, faultIsolate, faultRing, faultBridge, faultFlap, faultSwizzle, faultClog:
		n.disturbNetwork(f, s)
	case faultBitFlip, faultTruncate, faultZero, faultMissing, faultMisdirect, faultStale, faultWipe:
		n.breakDisk(f, s)
	case faultRollback:
		n.rollBack(s)
	case faultStrand:
		if n.w.plan.audits > 0 && n.rng.chance(0.7) {
			n.shardToStrand = s.shard
		} else {
			n.strand(s)
		}
	case faultFsync, faultSlowFsync, faultRead, faultMisread, faultWrite, faultFull, faultNoFiles:
		n.failDisk(f, s)
	case faultLeaders:
		n.pauseLeaders()
	case faultBankPause:
		n.countIfUp(f, n.w.servers...)
		n.pauseBank(n.rng.between(second, 5*second))
	case faultShardKill, faultShard:
		n.countIfUp(f, n.w.serversOf(s.shard)...)
		dieTogether(n.w.serversOf(s.shard), f == faultShard, "whole shard")
	case faultBankKill, faultBank:
		n.countIfUp(f, n.w.servers...)
		dieTogether(n.w.servers, f == faultBank, "whole bank")
	case faultClient, faultCrashPoint, faultSlowReader:
		n.disturbClient(f)
	default:
		n.disturbServer(f, s)
	}
}

// countIfUp counts a fault that is about to hit the given servers, unless all of them are down.
func (n *nemesis) countIfUp(f fault, servers ...*server) {
	if slices.ContainsFunc(servers, func(s *server) bool { return s.up }) {
		n.w.countFault(f)
	}
}

// dieTogether crashes all the given servers at the same instant. See server.die for the arguments.
func dieTogether(servers []*server, power bool, how string) {
	for _, s := range servers {
		s.die(power, how)
	}
}

// strandAtBarrier is called when a shard applies an audit's BARRIER entry. If that shard is
// shardToStrand, it cuts the shard's leader off from its peers. BARRIER makes the audit's cut, so
// the leader may be replaced in the middle of the audit.
func (n *nemesis) strandAtBarrier(id shard.ID) {
	if n.shardToStrand != id || n.w.faultsStopped || n.w.now < n.shieldUntil {
		return
	}
	n.shardToStrand = 0
	n.strandSoon(id)
}

// strandSoon calls strand for a shard right after the current event.
func (n *nemesis) strandSoon(id shard.ID) {
	n.w.after(0, func() {
		if !n.w.faultsStopped && n.w.now >= n.shieldUntil {
			n.strand(n.w.serversOf(id)[0])
		}
	})
}

// disturbServer injects a fault that affects one server's process or clock.
func (n *nemesis) disturbServer(f fault, s *server) {
	switch f {
	case faultKill:
		n.countIfUp(f, s)
		s.die(false, "killed")
	case faultPower:
		n.countIfUp(f, s)
		s.die(true, "power failure")
	case faultDiskCrash:
		if s.dieInJob = n.rng.chance(0.5); s.dieInJob {
			n.w.tracef(s.name(), "will crash while it saves its next checkpoint")
			return
		}
		s.disk.dieAfter, s.disk.diePower = 1+n.rng.IntN(12), n.rng.chance(0.7)
		n.w.tracef(s.name(), "will crash at disk operation %d", s.disk.dieAfter)
	case faultStep:
		// Crash within the next 40 steps of the event loop, such as between a write and its reply.
		s.dieSteps, s.stepPower = 1+n.rng.IntN(40), n.rng.chance(0.5)
	case faultStop:
		s.stop()
	case faultPause:
		n.countIfUp(f, s)
		n.w.tracef(s.name(), "paused")
		n.scheduleEnd(s.resume)
		s.paused = true
	case faultStarve:
		n.countIfUp(f, s)
		s.starvedUntil = n.w.now + n.rng.between(second, 10*second)
		n.w.tracef(s.name(), "is starved of CPU time")
	case faultHandOver:
		if s.machine != nil && !s.paused && s.waiting {
			if s.machine.Group.IsLeader() {
				n.w.countFault(f)
			}
			s.machine.Group.TransferLeadership()
			s.wake()
		}
	case faultClock:
		jump := n.rng.between(3600, 10*365*86400) * 1e9 // an hour to ten years, in nanoseconds
		if n.rng.chance(0.5) {
			jump = -jump
		}
		s.lastingJumpNs = jump
		n.w.countFault(f)
		n.w.tracef(s.name(), "its clock is off by %d s", jump/1e9)
	default:
		panic("unreachable: fault kind " + f)
	}
}

// pauseLeaders pauses all leaders at once, each for a different time.
func (n *nemesis) pauseLeaders() {
	var leaders []*server
	for _, s := range n.w.servers {
		if s.up && s.machine != nil && s.machine.Group.IsLeader() {
			leaders = append(leaders, s)
			s.paused = true
			n.w.tracef(s.name(), "paused")
			n.w.after(n.rng.between(200*millisecond, 1200*millisecond), s.resume)
		}
	}
	n.countIfUp(faultLeaders, leaders...)
}

// pauseLeadersIn schedules pauseLeaders.
func (n *nemesis) pauseLeadersIn(us int64) {
	n.w.after(us, func() {
		if !n.w.faultsStopped && n.w.now >= n.shieldUntil {
			n.pauseLeaders()
		}
	})
}

// scheduleEnd schedules f, which ends a fault, at a random time within 10 s.
func (n *nemesis) scheduleEnd(f func()) {
	n.w.after(n.rng.between(50*millisecond, 10*second), f)
}

// disturbClient injects a fault into a random client.
func (n *nemesis) disturbClient(f fault) {
	c := pick(n.rng, n.w.clients)
	if c.up && f != faultCrashPoint { // a crash point counts when the client reaches it
		n.w.countFault(f)
	}
	switch f {
	case faultClient:
		c.die("because it is killed")
	case faultSlowReader:
		c.readLater(n.rng.between(100*millisecond, 10*second))
	default:
		c.die("to restart with a crash point")
		// A crash point is a numbered step of a transfer at which the client will crash
		// (docs/internals/protocol/invariants.md).
		point := 1 + n.rng.IntN(8)
		n.w.after(n.rng.between(0, second), func() { c.start(point) })
	}
}

// scheduleRestart schedules a server's restart, as a service manager would. A server that has
// refused to run on its damaged or outdated disk may get another disk.
func (n *nemesis) scheduleRestart(s *server) {
	switch {
	case s.lost && s.suspect == string(faultReturn):
		if !n.w.faultsStopped {
			n.restoreCurrentDirectory(s)
		}
	case s.lost:
		n.replaceLater(s)
	}
	wait := n.rng.between(0, 6*second)
	if n.w.faultsStopped || n.rng.chance(0.3) {
		wait = n.rng.between(0, 200*millisecond)
	}
	n.w.after(wait, s.start)
}

// heal ends the transient faults, and starts the servers and clients that are down. Damaged disks
// and wrong clocks stay as they are.
func (n *nemesis) heal() {
	n.w.net.healed = true
	n.w.net.heal()
	for _, s := range n.w.servers {
		s.disk.heal()
		s.dieInJob = false
		s.dieSteps, s.starvedUntil, s.slowSyncUntil = 0, 0, 0
		s.resume()
		s.start()
	}
	for _, c := range n.w.clients {
		c.readsAt = 0
		c.start(0) // without a crash point
	}
}
