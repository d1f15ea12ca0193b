package raftgroup

import (
	"math"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/lab/fixtures/skip"
)

// hangFor lets a read hang on some servers, and returns how often the leader has changed.
func (c *cluster) hangFor(ticks int, hangs func(shard.ServerID) bool) (changes int) {
	for range ticks {
		before := c.leader()
		for _, s := range c.up() {
			var longest uint64
			if hangs(s) {
				longest = HungReadTicks
			}
			c.members[s].SetLongestRead(longest, "history")
		}
		c.tick(1)
		if c.leader() != before {
			changes++
		}
	}
	return changes
}

func TestLeaderDoesNotHandOverToAFollowerWhoseReadHangs(t *testing.T) {
	c := newCluster(t, 3).boot()
	healthy := (c.leader()+1)%3 + 1
	other := c.leader()%3 + 1
	c.hangFor(5, func(s shard.ServerID) bool { return s == other })
	c.hangFor(10, func(s shard.ServerID) bool { return s != healthy })
	require.Equal(t, healthy, c.leader())
}

func TestLeadershipDoesNotCircleIfEveryLeadersReadHangs(t *testing.T) {
	c := newCluster(t, 3).boot()
	changes := c.hangFor(10*retryDamagedTicks, func(s shard.ServerID) bool { return s == c.leader() })
	require.Equal(t, 2, changes)
}

func TestHungReadIsReportedForAWhile(t *testing.T) {
	c := newCluster(t, 1).boot()
	m := c.members[1]
	m.SetLongestRead(HungReadTicks-1, "history")
	require.Zero(t, m.StalledReadTicks())

	// The read goes on, and then returns.
	m.SetLongestRead(HungReadTicks+5, "history")
	c.hangFor(hungShownTicks, func(shard.ServerID) bool { return false })
	require.False(t, m.ReadHangs())
	require.Equal(t, uint64(HungReadTicks+5), m.StalledReadTicks())

	c.hangFor(2, func(shard.ServerID) bool { return false })
	require.Zero(t, m.StalledReadTicks())
}

// badBlock is a block that callers keep asking the leader for. Each server reads it once at a time.
type badBlock struct {
	cluster *cluster
	// readTicks is how long a read takes on a server, or 0 if it is fast. It also applies to open reads.
	readTicks func(shard.ServerID) uint64
	open      map[shard.ServerID]uint64 // the age of each open read
}

func newBadBlock(c *cluster) *badBlock {
	return &badBlock{cluster: c, open: map[shard.ServerID]uint64{}}
}

// takes sets how long a read takes on some servers. It is fast on the others.
func (b *badBlock) takes(ticks uint64, servers ...shard.ServerID) {
	b.readTicks = func(s shard.ServerID) uint64 {
		if slices.Contains(servers, s) {
			return ticks
		}
		return 0
	}
}

// run returns how often the leader changes in some ticks.
func (b *badBlock) run(ticks int) (changes int) {
	c := b.cluster
	for range ticks {
		before := c.leader()
		for _, s := range c.up() {
			if s == before || b.open[s] > 0 {
				b.open[s]++
			}
			if b.open[s] > b.readTicks(s) {
				b.open[s] = 0
			}
			c.members[s].SetLongestRead(b.open[s], "history")
		}
		c.tick(1)
		if c.leader() != before {
			changes++
		}
	}
	return changes
}

const forever = math.MaxUint64

// afterStallOfAllDisks returns a cluster in which both followers are in cooldown, and no read is open.
func afterStallOfAllDisks(t *testing.T) (*cluster, *badBlock) {
	c := newCluster(t, 3).boot()
	b := newBadBlock(c)
	b.takes(forever, 1, 2, 3)
	require.Equal(t, 2, b.run(3*HungReadTicks))
	b.takes(0)
	require.Zero(t, b.run(retryDamagedTicks))
	return c, b
}

func TestLeaderHandsOverToAFollowerInCooldownAfterTenSeconds(t *testing.T) {
	c, b := afterStallOfAllDisks(t)
	b.takes(forever, c.leader())
	require.Zero(t, b.run(lastResortTicks-1))
	require.Equal(t, 1, b.run(2))
	c.commit()
}

func TestFollowerInCooldownMustBeFitOtherwise(t *testing.T) {
	for name, spoil := range map[string]func(*cluster, *badBlock, shard.ServerID){
		"its read hangs":   func(_ *cluster, b *badBlock, s shard.ServerID) { b.open[s] = 1 },
		"its disk is full": func(c *cluster, _ *badBlock, s shard.ServerID) { c.members[s].SetDisk(1<<20, 1<<30) },
		"it is cut off":    func(c *cluster, _ *badBlock, s shard.ServerID) { c.cut[s] = true },
	} {
		t.Run(name, func(t *testing.T) {
			c, b := afterStallOfAllDisks(t)
			followers := slices.DeleteFunc(c.up(), func(s shard.ServerID) bool { return s == c.leader() })
			b.takes(forever, c.leader(), followers[0])
			spoil(c, b, followers[0])
			b.run(lastResortTicks + 2)
			require.Equal(t, followers[1], c.leader())
		})
	}
}

// A failed attempt counts too, because it delays payments.
func TestLeaderTriesAFollowerInCooldownOnceInTenMinutes(t *testing.T) {
	c, b := afterStallOfAllDisks(t)
	leader := c.members[c.leader()]
	b.takes(forever, c.leader())
	b.run(lastResortTicks - 1)

	// The successor is cut off at the last moment.
	for _, s := range c.up() {
		c.cut[s] = s != c.leader()
	}
	b.run(2)
	clear(c.cut)
	require.Equal(t, uint64(1), leader.Counters["slow_disk_handovers"])
	require.Zero(t, b.run(5*lastResortTicks))
	require.Equal(t, uint64(1), leader.Counters["slow_disk_handovers"])
}

func TestLeadershipDoesNotCircleIfABlockIsSlowEverywhere(t *testing.T) {
	for name, x := range map[string]struct {
		readTicks uint64
		handovers int
	}{
		"it hangs":              {readTicks: forever, handovers: 2},
		"it returns after 5 s":  {readTicks: 100, handovers: 2},
		"it returns after 15 s": {readTicks: 300, handovers: 3},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBadBlock(newCluster(t, 3).boot())
			b.takes(x.readTicks, 1, 2, 3)
			require.Equal(t, x.handovers, b.run(6*lastResortTicks))
		})
	}
}

func TestSlowBlockCausesAtMostThreeHandoversInTenMinutes(t *testing.T) {
	skip.Slow(t)
	b := newBadBlock(newCluster(t, 3).boot())
	b.takes(300, 1, 2, 3)
	for period := range 2 {
		handovers := b.run(cooldownTicks)
		require.Positive(t, handovers, "period %d", period)
		require.LessOrEqual(t, handovers, 3, "period %d", period)
	}
}
