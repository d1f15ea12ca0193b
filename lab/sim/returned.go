package sim

import "slices"

// When a server is replaced (replace.go), its old data directory belongs to a Raft member that has
// been removed. If an operator mounts the old disk again, the server returns at the same address,
// but without the entries that it has acknowledged since. The cluster must refuse it. faultReturn
// swaps the old directory in, and swaps the current one back after the refusal.

// oldDirectories holds the settings of faultReturn.
type oldDirectories struct {
	rng    random
	chance float64
}

// saveOldDirectory may save a copy of an intact data directory that is about to be damaged.
func (n *nemesis) saveOldDirectory(s *server) {
	if n.returned.rng.chance(n.returned.chance) {
		old := s.disk.copy()
		s.old = &old
	}
}

// restoreOldDirectoryLater schedules a swap of a replaced server's directory for the saved copy, if
// there is one. The swap is skipped if the cluster cannot spare the server at that time.
func (n *nemesis) restoreOldDirectoryLater(s *server) {
	old := s.old
	s.old = nil
	if old == nil {
		return
	}
	n.w.after(n.returned.rng.between(0, 8*second), func() {
		// Faults must be allowed now, s must be healthy, and its shard must be able to lose a disk.
		if n.w.faultsStopped || n.w.loss.struck || !s.up || s.broken() || n.w.now < n.shieldUntil || n.brokenCount(s.shard) >= n.w.minority(s.shard) {
			return
		}
		if !n.w.mayDoWithout(s) {
			return
		}
		s.suspect = string(faultReturn)
		s.die(false, "restoring the directory from before its replacement")
		current := s.disk.copy()
		s.current, s.currentSynced = &current, s.synced
		s.synced.terms = slices.Clone(s.synced.terms)
		s.disk.restore(*old)
		n.w.countFault(faultReturn)
	})
}

// restoreCurrentDirectory undoes the swap after the old directory has been refused.
func (n *nemesis) restoreCurrentDirectory(s *server) {
	if s.current == nil {
		return
	}
	s.disk.restore(*s.current)
	s.synced = s.currentSynced
	s.current, s.lost, s.suspect = nil, false, ""
}

// removedMembersAreRefused checks, at the end of a run, that no server is still running with the
// directory of a removed member.
func (k *checker) removedMembersAreRefused() {
	for _, s := range k.w.servers {
		if s.suspect == string(faultReturn) && !s.lost {
			k.w.fail(CheckIdentity, "%s runs with the directory of a member that was removed; its cluster must refuse it", s.name())
		}
	}
}
