package eventloop

import (
	"testing"

	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/scrub"
)

// newScrubbedSite returns a cluster whose servers scrub, and keep hardly any of their log in memory.
func newScrubbedSite(t *testing.T, servers int, pace scrub.Options) *site {
	s := newSite(t, 1, servers)
	s.scrub, s.logMemoryBytes = &ScrubOptions{Pace: pace}, 512
	(&agedSite{site: s}).restartAll()
	s.pay(20)
	s.tick(2 * markAfterTicks)
	return s
}

// damageLog flips a bit in the first block of the segment that has an entry.
func (s *site) damageLog(id shard.ServerID, index uint64) {
	s.flipIn(id, "data/"+datadir.Segments.Name(s.nodes[id].server.Log().SegmentFor(index)), 520)
}

func TestIdleServersMovePastLogDamage(t *testing.T) {
	for _, servers := range []int{1, 3} {
		s := newScrubbedSite(t, servers, scrub.Options{})
		// In the second round, the checkpoint already covers every entry.
		for round := range uint64(2) {
			for id, n := range s.nodes {
				s.damageLog(id, n.lastIndex())
				n.server.hurryScrub(serverapi.ScrubRequest{})
			}
			s.tick(10)
			for id, n := range s.nodes {
				if v := n.server.Storage(); v.RestartUnsafe || v.RepairedFiles != round+1 {
					t.Fatalf("server %s: %+v, want a safe restart and %d repaired files", id, v, round+1)
				}
			}
		}
		(&agedSite{site: s}).restartAll()
		s.checkBank()
	}
}

func TestServerStartsAfterACrashOnceItsCheckpointIsPastTheDamage(t *testing.T) {
	for steps, unsafe := 0, true; unsafe; steps++ {
		s := newScrubbedSite(t, 3, scrub.Options{})
		victim := s.leader(1)
		s.damageLog(victim.id, victim.lastIndex())
		victim.server.hurryScrub(serverapi.ScrubRequest{})
		left, saved := steps, false
		s.crash = func(n *node) bool {
			if v := n.server.Storage(); v.RestartUnsafe || v.RepairedFiles > 0 {
				unsafe, saved = v.RestartUnsafe, n.server.store.Last().Index > 0
				left--
			}
			return n == victim && left < 0
		}
		s.until("the server crashes", func() bool { return victim.server == nil })
		s.crash = nil
		s.start(victim.id)
		if victim.failed == nil {
			s.checkBank()
		} else if saved || !unsafe {
			t.Fatalf("after %d steps: %v", steps, victim.failed)
		}
	}
}

func TestLaggingFollowerNeedsDamagedEntries(t *testing.T) {
	s := newScrubbedSite(t, 3, scrub.Options{})
	leader := s.leader(1)
	lagging := s.nodes[leader.id%3+1]
	needed := lagging.lastIndex() + 30
	s.kill(lagging.id)
	s.pay(80)
	s.damageLog(leader.id, needed)
	s.start(lagging.id)
	s.until("the follower has a checkpoint", func() bool { return lagging.installs > 0 })
	s.checkBank()
	if v := leader.server.Storage(); v.RestartUnsafe || v.RepairedFiles != 1 {
		t.Errorf("the leader: %+v", v)
	}
}
