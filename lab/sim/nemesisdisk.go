package sim

import (
	"raftbank/internal/core/shard"
)

// Raft assumes that a server never forgets what it has synced. A server that ran on with a damaged
// log could vote twice in one term, or help to elect a leader that lacks committed entries. It must
// therefore detect the damage, by itself or through its peers, and refuse to take part
// (docs/internals/protocol/lost-data.md).
//
// This file injects three kinds of disk fault: I/O errors that lose no synced data (failDisk),
// lasting damage (breakDisk), and an intact but outdated data directory (rollBack).

// failDisk injects a transient I/O fault, which leaves synced data intact.
func (n *nemesis) failDisk(f fault, s *server) {
	d := s.disk
	n.w.tracef(s.name(), "%s", f)
	switch f {
	case faultFsync:
		d.failSyncs = 1
	case faultSlowFsync:
		s.slowSyncUntil = n.w.now + n.rng.between(100*millisecond, 10*second)
	case faultRead:
		// Force a restart, because that is when the log is read.
		s.die(false, "killed to inject a read error at its next start")
		d.failReadAt = 1 + n.rng.IntN(6)
	case faultMisread:
		s.die(false, "killed to inject a misread at its next start")
		d.misread = true
	case faultWrite:
		d.failWriteAt = 1 + n.rng.IntN(6)
	case faultFull:
		d.full = true
		n.scheduleEnd(func() { d.full = false })
	case faultNoFiles:
		d.noFiles = true
		n.scheduleEnd(func() { d.noFiles = false })
	default:
		panic("unreachable: fault kind " + f)
	}
}

// breakDisk kills a server and damages or wipes its disk. A majority of the shard's disks must
// remain healthy, unless the run exceeds the fault model. Even then it never wipes a majority,
// which would look like a new bank.
func (n *nemesis) breakDisk(f fault, s *server) {
	// Skip the fault if the disk is already broken, if it has the last copy of a history block, or
	// if the shard cannot spare another disk.
	if s.broken() || !n.w.mayDoWithout(s) || n.brokenCount(s.shard) >= n.w.minority(s.shard) && (!n.w.plan.beyond || f == faultWipe) {
		return
	}
	for _, t := range n.w.serversOf(s.shard) {
		if !t.joined {
			return
		}
	}
	s.die(false, "its disk breaks: "+string(f))
	n.saveOldDirectory(s)
	switch f {
	case faultWipe:
		s.suspect = string(f)
		s.disk.wipe()
		n.w.countFault(f)
	case faultBitFlip, faultMisdirect, faultStale:
		s.disk.damageLog(f, s.synced.generation)
	default:
		s.disk.damageFile(f, s.synced.generation)
	}
	if s.broken() && n.brokenCount(s.shard) > n.w.minority(s.shard) {
		n.w.countFault(faultBeyond)
	}
}

// brokenCount returns how many of a shard's disks count as lost. Within the fault model, they are
// at most a minority.
func (n *nemesis) brokenCount(id shard.ID) int {
	count := 0
	for _, s := range n.w.serversOf(id) {
		if s.broken() {
			count++
		}
	}
	return count
}

// rollBack imitates the restore of one machine from a snapshot: it copies the data directory now,
// and puts the copy back some seconds later. Detection is promised only while the shard's other
// servers keep running, so the shard is shielded from other faults meanwhile.
func (n *nemesis) rollBack(s *server) {
	// Roll back only once per run, only within the fault model, and only if the shard can spare
	// this disk. All its servers must be running normally.
	if n.rolledBack || n.w.plan.beyond || !n.w.mayDoWithout(s) || s.broken() || n.brokenCount(s.shard) >= n.w.minority(s.shard) {
		return
	}
	for _, t := range n.w.serversOf(s.shard) {
		if !t.up || t.paused || t.machine == nil || t.reordered {
			return
		}
	}
	// End the faults that are already under way, so that the shard's servers keep running.
	n.rolledBack, s.rollbackDue = true, true
	for _, t := range n.w.serversOf(s.shard) {
		t.disk.heal()
		t.dieInJob = false
		t.dieSteps, t.starvedUntil, t.slowSyncUntil = 0, 0, 0
	}
	n.w.net.heal()
	later := n.rng.between(second, 8*second)
	n.shielded, n.shieldUntil = s.shard, n.w.now+later+12*second
	old := s.disk.copy()
	n.w.tracef(s.name(), "its directory is copied")
	n.w.after(later, func() {
		s.rollbackDue = false
		if n.w.faultsStopped || !s.up {
			return
		}
		s.suspect = string(faultRollback)
		s.die(false, "its directory is rolled back")
		s.disk.restore(old)
		n.w.countFault(faultRollback)
		// A real restore takes long enough for the old process's messages to arrive first.
		s.notBefore = n.w.now + 3*second
	})
}
