package sim

import "slices"

// oldDirectories holds the settings of faultReturn, which imitates an operator who restores a
// server's data directory from before the server was replaced. That directory belongs to a removed
// member, so the cluster must refuse it.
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
			k.w.fail(CheckIdentity, "%s runs with the directory of a member that was removed", s.name())
		}
	}
}
