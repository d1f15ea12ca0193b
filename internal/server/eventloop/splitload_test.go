package eventloop

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
)

// Learners that are far from a busy parent are always many entries behind, though they keep up.
func TestSplitOntoDistantServers(t *testing.T) {
	const delayTicks, entriesPerTick = 4, 12
	s := newSite(t, siteOptions{seed: 1, servers: 1})
	s.begin(childOptions{parent: 1, servers: 1})
	parent, learner := s.nodes[1], s.nodes[2]

	// Every message to the learner takes delayTicks.
	var underWay [delayTicks][]Input
	s.drop = func(from, to shard.ServerID, m wire.Message) bool {
		if to == 2 {
			underWay[delayTicks-1] = append(underWay[delayTicks-1], Input{Peer: from, Message: received(t, m)})
		}
		return to == 2
	}
	s.until("SPLIT is applied", func() bool {
		learner.inbox = append(learner.inbox, underWay[0]...)
		copy(underWay[:], underWay[1:])
		underWay[delayTicks-1] = nil
		for range entriesPerTick {
			require.NoError(t, parent.group().Propose(nil))
		}
		return s.isSplit()
	})
	s.finish()
}

// The parent writes more than its log limit while a learner fetches and installs a checkpoint. If it
// cut that log, the learner would need another checkpoint, and the same would happen again.
func TestLogIsKeptForALearnerThatHasFetched(t *testing.T) {
	if testing.Short() {
		t.Skip("makes 2,000 payments")
	}
	for _, c := range []struct {
		name       string
		stallTicks int
		diskFull   bool
		kept       bool
	}{
		{name: "slow installation", stallTicks: 300, kept: true},
		{name: "stalled learner", stallTicks: 650, kept: false},
		{name: "full disk", stallTicks: 300, diskFull: true, kept: false},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newSite(t, siteOptions{seed: 1, servers: 1})
			s.maxLogBytes = 32 << 10
			s.kill(1)
			s.start(1)
			s.pay(200)
			s.begin(childOptions{parent: 1, servers: 1})

			// The learner falls silent once it has the checkpoint, and payments continue.
			parent, learner := s.nodes[1], s.nodes[2]
			s.drop = func(_, _ shard.ServerID, _ wire.Message) bool { return learner.installs > 0 }
			s.until("the learner installs a checkpoint", func() bool { return learner.installs > 0 })
			s.pay(c.stallTicks)
			if c.diskFull {
				parent.group().SetDisk(1<<20, 1<<30)
				s.tick(1)
				parent.group().SetDisk(1<<29, 1<<30)
			}

			// The log was kept if the parent still has the learner's next entry.
			first, _ := parent.server.Log().FirstIndex()
			kept := first <= learner.lastIndex()+1
			require.Equal(t, c.kept, kept, "the parent's log begins at %d, and the learner's ends at %d", first, learner.lastIndex())
			s.finish()
		})
	}
}

// The parent loses all its directories before it has greeted the child, which has no record of its leaders.
func TestEmptiedParentDoesNotFoundAgain(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 1})
	s.begin(childOptions{parent: 1, servers: 1})
	s.drop = func(from, _ shard.ServerID, m wire.Message) bool {
		return from == 1 && wire.TypeOf(m) == wire.TypeGreet
	}
	s.until("the child has a leader", func() bool { return s.leader(2) != nil })
	s.drop = nil
	s.empty(1)
	s.start(1)
	s.tick(60)
	require.ErrorIs(t, s.nodes[1].failed, raftgroup.ErrGone, "server 1")
}

// The servers of a cancelled plan keep running, and the next plan gives their ids to a cluster with
// another number. They would take the parent's side of its SPLIT, and no server would take the
// child's side.
func TestNoSplitOntoLearnersOfAnotherCluster(t *testing.T) {
	for wait := range 4 { // the time until the learners' next report
		s := newSite(t, siteOptions{seed: 1, servers: 1})
		founding := s.topology
		s.begin(childOptions{parent: 1, servers: 1})
		s.until("the learner has joined", s.nodes[2].serves)
		s.log(ledger.StepCancel)
		s.until("the learner is removed", s.finished)
		s.tick(wait)

		// The next plan names C7. It waits, and the server says why.
		s.plan.Number++
		s.plan.Split.Child = 7
		s.log(ledger.StepAccept)
		s.tick(40)
		require.Equal(t, ledger.HandoverFollowing, s.stage(), "after a wait of %d ticks", wait)
		s.wantStatusText(2, "is configured for C2, but the planned split makes it a server of C7")

		// The split completes once the server is set up for C7.
		s.topology, _ = founding.Grow(s.plan.Split)
		s.empty(2)
		s.finish()
	}
}
