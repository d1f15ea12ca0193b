package eventloop

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/scrub"
)

// newScrubbedSite returns a cluster whose servers scrub, and keep hardly any of their log in memory.
func newScrubbedSite(t *testing.T, servers int, pace scrub.Options) *site {
	s := newSite(t, siteOptions{seed: 1, servers: servers})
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
				v := n.server.Storage()
				require.False(t, v.RestartUnsafe, "server %s", id)
				require.Equal(t, round+1, v.RepairedFiles, "server %s", id)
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

		// Crash the server this many steps after it has found the damage.
		left, saved := steps, false
		s.crash = func(n *node) bool {
			if v := n.server.Storage(); v.RestartUnsafe || v.RepairedFiles > 0 {
				unsafe, saved = v.RestartUnsafe, n.server.store.Last().Index > 0
				left--
			}
			return n == victim && left < 0
		}
		s.until("the server crashes", func() bool { return victim.server == nil })

		// Its start may fail only if it had no checkpoint yet, and had reported that.
		s.crash = nil
		s.start(victim.id)
		if victim.failed == nil {
			s.checkBank()
		} else {
			require.False(t, saved, "after %d steps: %v", steps, victim.failed)
			require.True(t, unsafe, "after %d steps: %v", steps, victim.failed)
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

	// The leader cannot read an entry that the follower needs, so it sends a checkpoint.
	s.damageLog(leader.id, needed)
	s.start(lagging.id)
	s.until("the follower has a checkpoint", func() bool { return lagging.installs > 0 })
	s.checkBank()

	// The leader has also moved past the damage.
	v := leader.server.Storage()
	require.False(t, v.RestartUnsafe)
	require.Equal(t, uint64(1), v.RepairedFiles)
}
