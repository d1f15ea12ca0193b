package raftgroup

import (
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// A running server that is removed from the cluster stops with ErrReplaced, even if it was cut off
// at the time. Its next start is refused.
func TestRemovedMemberStops(t *testing.T) {
	for _, cut := range []bool{false, true} {
		b := newCluster(t, 3).boot()
		leader := b.leader()
		gone := leader%3 + 1
		b.cut[gone] = cut
		r := b.members[leader]
		id, voter := r.members.of(gone)
		require.True(t, voter, "server %s is no voter", gone)

		// The leader removes the server.
		r.replacement.change(raftpb.ConfChangeRemoveNode, id)
		b.tick(3)
		require.False(t, r.members.current.Has(id), "cut off %v", cut)
		require.Contains(t, r.members.current.Removed, id, "cut off %v", cut)

		// The server stops when it learns of that.
		b.cut[gone] = false
		b.tick(40)
		require.ErrorIs(t, b.fatal[gone], ErrReplaced, "cut off %v", cut)

		// Its next start is refused.
		f := NewBootstrapper(BootstrapOptions{Self: *b.asProbe(gone), Peers: []shard.ServerID{leader}, Members: b.founders(), Log: b.logs[gone], State: ledger.New(1)})
		for _, s := range f.Sends() {
			for _, m := range b.answer(leader, gone, s.Message) {
				f.Step(leader, m)
			}
		}
		require.ErrorIs(t, f.Refused(), ErrReplaced, "a removed server is let in")
	}
}

func (b *cluster) asProbe(s shard.ServerID) *wire.Probe {
	return &wire.Probe{Shard: 1, Server: s, Incarnation: 100 + uint32(s), State: wire.ReplicaInitialised, Term: 1 << 20, LastIndex: 1 << 20}
}

// A replacement does not remove a member if the remaining live members would not form a majority,
// or if the member itself is still alive.
func TestReplaceNeedsAMajority(t *testing.T) {
	b := newCluster(t, 3).boot()
	leader := b.leader()
	lost, other := leader%3+1, (leader+1)%3+1
	r := b.members[leader]
	b.tick(2)

	// A member can be removed only while the other two are alive.
	id, _ := r.members.of(lost)
	require.NoError(t, r.replacement.keepsQuorum(id), "with both others alive")
	otherID, _ := r.members.of(other)
	delete(r.members.heard, otherID)
	err := r.replacement.keepsQuorum(id)
	require.ErrorContains(t, err, "would not form a majority")
	b.tick(2)

	// A new process waits to join while the old member is alive, so two processes claim to be this
	// server.
	b.kill(lost)
	join := b.asProbe(lost)
	join.State, join.Incarnation = wire.ReplicaJoining, 7
	b.start(lost)
	var refused error
	for range 60 {
		r.Step(lost, join)
		if _, _, refused = r.replacement.step(attempt{server: lost}, false); refused != nil {
			break
		}
		b.tick(1)
	}
	require.ErrorContains(t, refused, "two processes")
	_, voter := r.members.of(lost)
	require.True(t, voter, "it was removed")

	// Once the old process is dead, the new one is added as a learner.
	b.kill(lost)
	for range 60 {
		r.Step(lost, join)
		_, _, err := r.replacement.step(attempt{server: lost}, false)
		if err != nil {
			require.ErrorContains(t, err, "two processes")
		}
		b.tick(1)
	}
	got, voter := r.members.of(lost)
	require.Equal(t, RaftID(lost, 7), got)
	require.False(t, voter)
}

// A replacement is promoted and then dies. A new attempt to replace that server must not report
// Promoted, however late the dead server's messages arrive.
func TestNewAttemptIgnoresAnEarlierPromotion(t *testing.T) {
	for _, late := range []bool{false, true} {
		b := newCluster(t, 3).boot()
		leader := b.leader()
		lost := leader%3 + 1
		r := b.members[leader]
		r.options.Founders = nil // as if every founder had already been replaced
		ask := func(number uint64) string {
			phase, _, err := r.replacement.step(attempt{lost, number}, false)
			require.NoError(t, err)
			return phase
		}

		// The first attempt ends with the promotion.
		for i := 0; ask(1) != Promoted; i++ {
			require.LessOrEqual(t, i, 3*aliveTicks, "the server is never promoted")
			b.tick(1)
		}

		// Record the server's last messages, and kill it.
		var said []wire.Message
		b.drop = func(l envelope) bool {
			if l.from == lost && l.to == leader {
				said = append(said, l.m)
			}
			return false
		}
		b.commit()
		b.drop = nil
		b.kill(lost)
		require.NotEmpty(t, said, "nothing was heard of the server")

		// A second attempt never succeeds, even if such a message keeps arriving.
		for range 2 * aliveTicks {
			if late {
				r.Step(lost, b.copied(said[len(said)-1]))
			}
			ask(1)
			require.NotEqual(t, Promoted, ask(2), "a server that died after its replacement counts as replaced once more")
			b.tick(1)
		}
		if late {
			continue
		}
		for _, attempt := range []uint64{1, 2} {
			require.Equal(t, Waiting, ask(attempt), "attempt %d, of a server that has been silent for long", attempt)
		}
	}
}

func TestAbandonedReplaceAttemptsExpire(t *testing.T) {
	b := newCluster(t, 3).boot()
	r := b.members[b.leader()]
	for n := range uint64(100) {
		r.now = n * joinerTicks
		r.replacement.noteRequest(attempt{server: 2, number: n})
	}
	require.LessOrEqual(t, len(r.replacement.attempts), 2)
}
