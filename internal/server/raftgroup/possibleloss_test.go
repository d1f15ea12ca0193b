package raftgroup

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// wantWarning checks whether some server has reported a possible loss, and that none did so twice.
func (c *cluster) wantWarning(want bool) {
	c.t.Helper()
	distinct := slices.Compact(slices.Sorted(slices.Values(c.warned)))
	require.Equal(c.t, want, len(c.warned) > 0, "servers that have reported a possible loss: %v", c.warned)
	require.Len(c.t, distinct, len(c.warned), "a server has reported twice: %v", c.warned)
}

// restartAll stops all servers, and starts them again. The damaged ones lose their last entries.
func (c *cluster) restartAll(damaged []shard.ServerID, lost uint64) {
	for _, s := range c.up() {
		c.kill(s)
	}
	clear(c.cut)
	for _, s := range c.shard.Servers {
		if slices.Contains(damaged, s.ID) {
			c.discard(s.ID, lost)
		} else {
			c.start(s.ID)
		}
	}
}

func TestLossOnAMajorityIsReported(t *testing.T) {
	for _, servers := range []int{1, 3, 5} {
		// If the damaged servers lose two entries, the others have the newest log. The damaged ones
		// then only vote, and end their doubt by following.
		for _, lost := range []uint64{1, 2} {
			c := newCluster(t, servers).boot()
			c.commit()
			all := c.leaderFirst()
			for _, s := range all[servers/2+1:] {
				c.cut[s] = true
			}
			c.commit()
			c.restartAll(all[:servers/2+1], lost)
			c.waitLeader()
			c.wantWarning(true)
		}
	}
}

func TestTornMinorityReportsNoLoss(t *testing.T) {
	for _, servers := range []int{3, 5} {
		c := newCluster(t, servers).boot()
		c.commit()
		c.restartAll(c.leaderFirst()[:servers/2], 0)
		c.wantRecovered()
		c.wantWarning(false)
	}
}
