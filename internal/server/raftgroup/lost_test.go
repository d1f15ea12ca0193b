package raftgroup

import (
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// Two of three servers return with empty directories. The third reports the loss to starting
// servers, to Replace and in its status, until one of them has its data again.
func TestLostMajorityIsReported(t *testing.T) {
	b := newCluster(t, 3).boot()
	left := b.leader()
	r := b.members[left]
	first, second := left%3+1, (left+1)%3+1
	b.tick(2)
	b.kill(first)
	b.kill(second)

	// probe returns the survivor's reply to a starting server.
	probe := func(from shard.ServerID, incarnation uint32, state wire.ReplicaState) *wire.ProbeReply {
		for _, m := range b.answer(left, from, &wire.Probe{Shard: 1, Server: from, Incarnation: incarnation, State: state}) {
			if m, ok := m.(*wire.ProbeReply); ok {
				return m
			}
		}
		t.Fatalf("no answer to server %s", from)
		return nil
	}
	refusal := func(from shard.ServerID, m *wire.ProbeReply) error {
		return verdictError(&wire.Probe{Shard: 1, Server: from, Incarnation: 7, State: wire.ReplicaEmpty}, m)
	}

	// One empty directory is refused as emptied. With a second, the majority is lost.
	require.ErrorIs(t, refusal(first, probe(first, 7, wire.ReplicaEmpty)), ErrEmptied, "one is lost")
	for _, state := range []wire.ReplicaState{wire.ReplicaEmpty, wire.ReplicaJoining} {
		require.ErrorIs(t, refusal(second, probe(second, 8, state)), ErrLost, "two are lost")
	}

	// Replace and the status report that too.
	for _, s := range []shard.ServerID{first, second} {
		_, err := r.Replace(s, 0, false)
		require.ErrorIs(t, err, ErrLost, "replace %s", s)
	}
	require.Equal(t, lostError(1, r.members.lost()).Error(), r.Note())

	// The report ends when one of them has its data again.
	id, _ := r.members.of(first)
	probe(first, uint32(id), wire.ReplicaInitialised) // its directory was restored
	require.Nil(t, r.members.lost(), "still lost")
}

// Losing one of two servers loses the majority. Once the log adds a third voter, the survivor must
// stop reporting that, because the change may have been committed without its knowledge.
func TestUncommittedVoterCountsTowardsTheMajority(t *testing.T) {
	b := newCluster(t, 2).boot()
	left := b.leader()
	r, other := b.members[left], 3-left
	b.kill(other)
	b.answer(left, other, &wire.Probe{Shard: 1, Server: other, Incarnation: 7, State: wire.ReplicaEmpty})
	require.Len(t, r.members.lost(), 1, "one of two is lost")
	err := r.node.ProposeConfChange(&raftpb.ConfChange{Type: raftpb.ConfChangeAddNode.Enum(), NodeId: new(RaftID(3, 1))})
	require.NoError(t, err)
	b.tick(1)
	require.Nil(t, r.members.lost(), "one of three is lost")
}

// A process that starts with an empty directory and the number of a live server is an operator's
// mistake, not lost data. The test uses five servers because a follower then has three peers, a
// majority, from which it gets no Raft messages.
func TestDuplicateEmptyProcessIsNotALoss(t *testing.T) {
	b := newCluster(t, 5).boot()
	c := b.shard
	for _, at := range c.Servers {
		for _, from := range c.Servers {
			b.members[at.ID].Step(from.ID, &wire.Probe{Shard: 1, Server: from.ID, Incarnation: 7, State: wire.ReplicaEmpty})
		}
	}
	b.tick(20)
	for _, at := range c.Servers {
		require.Nil(t, b.members[at.ID].members.lost(), "server %s", at.ID)
	}
}

// emptied kills some servers, and probes all running ones as if those had restarted with empty
// directories.
func (c *cluster) emptied(servers ...shard.ServerID) {
	for _, s := range servers {
		c.kill(s)
	}
	for _, at := range c.up() {
		for _, s := range servers {
			c.members[at].Step(s, &wire.Probe{Shard: 1, Server: s, Incarnation: 7, State: wire.ReplicaEmpty})
		}
	}
}

// change commits a membership change.
func (c *cluster) change(typ raftpb.ConfChangeType, id uint64) {
	c.t.Helper()
	require.NoError(c.t, c.members[c.leader()].node.ProposeConfChange(&raftpb.ConfChange{Type: &typ, NodeId: &id}))
	c.tick(5)
}

// TestTwoOfFiveLostDuringReplacement loses two disks. While the fifth server is a learner, the two
// remaining voters are no majority of four. Once it is a voter, a majority remains, and even a
// replica that missed the promotion must not report a loss.
func TestTwoOfFiveLostDuringReplacement(t *testing.T) {
	for _, promoted := range []bool{true, false} {
		b := newCluster(t, 5).boot()
		leader := b.leader()
		next := func(n shard.ServerID) shard.ServerID { return (leader-1+n)%5 + 1 }
		replaced, stale := next(1), next(2)

		// The new server joins as a learner. One replica misses what follows.
		b.kill(replaced)
		b.change(raftpb.ConfChangeRemoveNode, RaftID(replaced, 100+uint32(replaced)))
		b.logs[replaced] = newMemoryLog()
		b.startAs(replaced, 9)
		b.change(raftpb.ConfChangeAddLearnerNode, RaftID(replaced, 9))
		b.cut[stale] = true
		if promoted {
			b.change(raftpb.ConfChangeAddNode, RaftID(replaced, 9))
		}

		// Two other servers lose their disks.
		b.emptied(leader, next(3))
		delete(b.cut, stale)
		reported := false
		for range 10 * ElectionTicks {
			for _, s := range b.up() {
				reported = reported || b.members[s].members.lost() != nil
			}
			b.tick(1)
		}
		require.Equal(t, !promoted, reported, "promoted %v", promoted)
		require.Equal(t, promoted, b.leader() != 0, "promoted %v", promoted)
	}
}

func TestLossOfThreeOfFiveIsReported(t *testing.T) {
	b := newCluster(t, 5).boot()
	b.emptied(1, 2, 3)
	b.tick(5 * ElectionTicks)
	for _, s := range b.up() {
		require.Len(t, b.members[s].members.lost(), 3, "server %s", s)
	}
}
