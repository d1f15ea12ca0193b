package sim

import "slices"

// returned are directories of servers that were replaced. Somebody may put one back, as it was before it broke: it belongs to
// a member that was removed, and must be refused.
type returned struct {
	rng    random
	chance float64
}

// keepOld keeps a copy of a sound directory that is about to break.
func (n *nemesis) keepOld(s *server) {
	if n.returned.rng.chance(n.returned.chance) {
		old := s.disk.copy()
		s.old = &old
	}
}

// returnLater may put the old directory of a server that was replaced in place of the new one for a while.
func (n *nemesis) returnLater(s *server) {
	old := s.old
	s.old = nil
	if old == nil {
		return
	}
	n.w.after(n.returned.rng.between(0, 8*second), func() {
		if n.w.calm || n.w.loss.struck || !s.up || s.broken() || n.w.now < n.shieldUntil || n.broken(s.shard) >= n.w.minority(s.shard) {
			return
		}
		if !n.w.mayDoWithout(s) {
			return
		}
		s.suspect = string(faultReturn)
		s.die(false, "its directory from before it was replaced is put back")
		current := s.disk.copy()
		s.current, s.currentSynced = &current, s.synced
		s.synced.terms = slices.Clone(s.synced.terms)
		s.disk.restore(*old)
		n.w.struck(faultReturn)
	})
}

// putRight puts the directory that counts in its place again, once the old one was refused.
func (n *nemesis) putRight(s *server) {
	if s.current == nil {
		return
	}
	s.disk.restore(*s.current)
	s.synced = s.currentSynced
	s.current, s.lost, s.suspect = nil, false, ""
}

// removedStayOut: a directory that belongs to a removed member is refused as soon as a peer is reached.
func (k *checker) removedStayOut() {
	for _, s := range k.w.servers {
		if s.suspect == string(faultReturn) && !s.lost {
			k.w.fail(CheckIdentity, "%s runs with the directory of a member that was removed", s.name())
		}
	}
}
