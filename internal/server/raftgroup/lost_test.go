package raftgroup

import (
	"errors"
	"testing"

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
	if err := refusal(first, probe(first, 7, wire.ReplicaEmpty)); !errors.Is(err, ErrEmptied) {
		t.Errorf("one is lost: %v", err)
	}
	for _, state := range []wire.ReplicaState{wire.ReplicaEmpty, wire.ReplicaJoining} {
		if err := refusal(second, probe(second, 8, state)); !errors.Is(err, ErrLost) {
			t.Errorf("two are lost: %v", err)
		}
	}
	for _, s := range []shard.ServerID{first, second} {
		if _, err := r.Replace(s, 0, false); !errors.Is(err, ErrLost) {
			t.Errorf("replace %s: %v, want ErrLost", s, err)
		}
	}
	if note := r.Note(); note != lostError(1, r.members.lost()).Error() {
		t.Errorf("status says %q", note)
	}
	id, _ := r.members.of(first)
	probe(first, uint32(id), wire.ReplicaInitialised) // its directory was restored
	if lost := r.members.lost(); lost != nil {
		t.Errorf("still lost: %x", lost)
	}
}

// Losing one of two servers loses the majority. Once the log adds a third voter, the survivor must
// stop reporting that, because the change may have been committed without its knowledge.
func TestUncommittedVoterCountsTowardsTheMajority(t *testing.T) {
	b := newCluster(t, 2).boot()
	left := b.leader()
	r, other := b.members[left], 3-left
	b.kill(other)
	b.answer(left, other, &wire.Probe{Shard: 1, Server: other, Incarnation: 7, State: wire.ReplicaEmpty})
	if lost := r.members.lost(); len(lost) != 1 {
		t.Errorf("one of two is lost: %x", lost)
	}
	if err := r.node.ProposeConfChange(&raftpb.ConfChange{Type: raftpb.ConfChangeAddNode.Enum(), NodeId: new(RaftID(3, 1))}); err != nil {
		t.Fatal(err)
	}
	b.tick(1)
	if lost := r.members.lost(); lost != nil {
		t.Errorf("one of three is lost: %x", lost)
	}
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
		if lost := b.members[at.ID].members.lost(); lost != nil {
			t.Errorf("server %s: lost %x", at.ID, lost)
		}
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
	if err := c.members[c.leader()].node.ProposeConfChange(&raftpb.ConfChange{Type: &typ, NodeId: &id}); err != nil {
		c.t.Fatal(err)
	}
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
		b.kill(replaced)
		b.change(raftpb.ConfChangeRemoveNode, RaftID(replaced, 100+uint32(replaced)))
		b.logs[replaced] = newMemoryLog()
		b.startAs(replaced, 9)
		b.change(raftpb.ConfChangeAddLearnerNode, RaftID(replaced, 9))
		b.cut[stale] = true
		if promoted {
			b.change(raftpb.ConfChangeAddNode, RaftID(replaced, 9))
		}
		b.emptied(leader, next(3))
		delete(b.cut, stale)
		reported := false
		for range 10 * ElectionTicks {
			for _, s := range b.up() {
				reported = reported || b.members[s].members.lost() != nil
			}
			b.tick(1)
		}
		if reported == promoted || promoted != (b.leader() != 0) {
			t.Errorf("promoted %v: lost majority reported %v, leader %s", promoted, reported, b.leader())
		}
	}
}

func TestLossOfThreeOfFiveIsReported(t *testing.T) {
	b := newCluster(t, 5).boot()
	b.emptied(1, 2, 3)
	b.tick(5 * ElectionTicks)
	for _, s := range b.up() {
		if lost := b.members[s].members.lost(); len(lost) != 3 {
			t.Errorf("server %s reports %x as lost, want servers 1 to 3", s, lost)
		}
	}
}
