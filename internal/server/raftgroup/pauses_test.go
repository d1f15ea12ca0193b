package raftgroup

import (
	"flag"
	"testing"
	"testing/cryptotest"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

var pauseSeeds = flag.Int("pause-seeds", 1, "how often TestPauses runs each case at each speed of the disks")

// A role selects a server by what it was at the start of a case.
type role int

const (
	theLeader role = iota
	follower1
	follower2
)

// A slowness says when the disks of a case are slow.
type slowness int

const (
	always      slowness = iota
	fromFailure          // so no server has measured them yet
	inThePast            // for several syncs, until a second before the failure
)

// A failure is a set of ways in which a server fails, each in runs of its own.
type failure int

const (
	stops failure = 1 << iota
	crashes
	isDeaf
	leaves = stops | crashes
	fails  = leaves | isDeaf
)

// In a pauseCase, one server fails while some disks are slow, or after they were.
type pauseCase struct {
	name   string
	slow   []role
	when   slowness
	victim role
	how    failure
	// No payment may wait longer than this many ticks plus this many syncs of a slow disk.
	ticks, syncs int
}

const (
	// noElection allows for messages that wait for the next tick.
	noElection = 5
	// betweenSyncs also allows for the idle ticks before mark blocks.
	betweenSyncs = 3 * markAfterTicks
	// A follower campaigns within two timeouts. It needs a second attempt if the other one has not
	// quite missed its leader for one timeout.
	election = 3 * ElectionTicks
	// A leader notices within two timeouts that it hears no majority.
	lateElection = 2*ElectionTicks + election
)

func threeServerCases() []pauseCase {
	one := []role{follower1}
	two := []role{follower1, follower2}
	three := []role{follower1, follower2, theLeader}
	leader := []role{theLeader}
	mixed := []role{follower1, theLeader}
	return []pauseCase{
		{"no stall, the leader", nil, always, theLeader, stops, noElection, 0},
		{"no stall, the leader", nil, always, theLeader, crashes, election, 0},
		{"no stall, the leader", nil, always, theLeader, isDeaf, lateElection, 0},
		{"after a stall, the leader", one, inThePast, theLeader, stops, noElection, 0},
		{"after a stall, the leader", one, inThePast, theLeader, crashes, election, 0},
		{"after a stall, the leader", one, inThePast, theLeader, isDeaf, lateElection, 0},

		// The leader stays. A payment waits for its own sync, and for up to two earlier ones.
		{"one slow follower, which", one, always, follower1, fails, noElection, 0},
		{"one slow follower, the other", one, always, follower2, fails, betweenSyncs, 3},
		{"two slow followers, one", two, always, follower1, fails, betweenSyncs, 3},
		{"three slow disks, a follower", three, always, follower1, fails, betweenSyncs, 3},

		// One election is enough. Each slow server adds two syncs for its vote, and the new leader's
		// first entry adds one.
		{"one slow follower, the leader", one, always, theLeader, stops, betweenSyncs, 5},
		{"one slow follower, the leader", one, always, theLeader, crashes | isDeaf, lateElection, 7},
		{"two slow followers, the leader", two, always, theLeader, fails, lateElection, 9},
		{"three slow disks, the leader", three, always, theLeader, fails, lateElection, 9},

		// A slow leader with a fast follower does not remain the leader, so these begin at the failure.
		{"a slow leader, which", leader, fromFailure, theLeader, leaves, election, 0},
		{"a slow leader, a follower", leader, fromFailure, follower1, leaves, betweenSyncs, 3},
		{"slow leader and follower, that follower", mixed, fromFailure, follower1, leaves, betweenSyncs, 3},
		{"slow leader and follower, the leader", mixed, fromFailure, theLeader, leaves, lateElection, 7},

		// Slowness that has not been measured can cost one more election.
		{"slow leader and follower, the other", mixed, fromFailure, follower2, leaves, lateElection, 9},
		{"one newly slow follower, the other", one, fromFailure, follower2, leaves, lateElection, 7},
		{"three newly slow disks, the leader", three, fromFailure, theLeader, leaves, lateElection, 12},
	}
}

// In fiveServerCases, one more server is down from the start.
func fiveServerCases() []pauseCase {
	return []pauseCase{
		{"four of five, one slow, another", []role{follower1}, always, follower2, crashes, betweenSyncs, 3},
		{"four of five, one slow, the leader", []role{follower1}, always, theLeader, leaves, lateElection, 7},
	}
}

// TestPauses has the cases that the rules in patience.go must serve together, with syncs of 0.6 to 3 s.
func TestPauses(t *testing.T) {
	for _, x := range threeServerCases() {
		x.test(t, 3)
	}
	for _, x := range fiveServerCases() {
		x.test(t, 5)
	}
}

func (x pauseCase) test(t *testing.T, servers int) {
	for _, f := range []struct {
		how  failure
		name string
		fail func(*timedCluster, shard.ServerID)
	}{
		{stops, "stops", (*timedCluster).stop},
		{crashes, "crashes", (*timedCluster).kill},
		{isDeaf, "is deaf", (*timedCluster).deafen},
	} {
		if x.how&f.how == 0 {
			continue
		}
		t.Run(x.name+" "+f.name, func(t *testing.T) {
			for seed := range 4 * *pauseSeeds {
				syncTicks := []int{12, 20, 40, 60}[seed%4]
				c, victim := x.begin(t, servers, syncTicks, seed)
				f.fail(c, victim)

				// The run outlasts the bound, so that it also finds a leader that does not stay.
				bound := x.ticks + x.syncs*syncTicks
				c.longestTicks = 0
				c.run(bound + 6*syncTicks)
				require.LessOrEqual(t, c.longestTicks, bound, "ticks for a payment, with syncs of %d and seed %d", syncTicks, seed)
			}
		})
	}
}

// begin runs a case up to its failure. The seed decides Raft's jitter, the point of a sync at which
// that comes, and whether the customer leaves the servers time to write mark blocks.
func (x pauseCase) begin(t *testing.T, servers, syncTicks, seed int) (c *timedCluster, victim shard.ServerID) {
	cryptotest.SetGlobalRandom(t, uint64(seed))
	thinkTicks := []int{2, secondTicks}[(seed+seed/4)%2]
	c = newTimedCluster(newCluster(t, servers).boot(), thinkTicks)
	roles := append([]shard.ServerID{c.leader()}, c.followers()...)
	if servers == 5 {
		c.kill(roles[4])
	}

	// The disks slow down one by one.
	for _, r := range x.slow {
		if x.when != fromFailure {
			c.machines[roles[r]].syncTicks = syncTicks
			c.run(6 * syncTicks)
		}
	}
	c.run(1 + 7*seed%syncTicks)
	for _, r := range x.slow {
		c.machines[roles[r]].syncTicks = syncTicks
		if x.when == inThePast {
			c.machines[roles[r]].syncTicks = 0
			c.run(syncTicks + secondTicks)
		}
	}
	require.Equal(t, roles[theLeader], c.leader(), "the leader before the failure")
	return c, roles[x.victim]
}
