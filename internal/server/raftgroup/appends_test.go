package raftgroup

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// entriesTo runs one turn of a member, and returns how many entries it sends to a server.
func (c *cluster) entriesTo(from *member, to shard.ServerID) (n int) {
	c.t.Helper()
	from.Turn(from.apply)
	out := from.output.Take()
	require.NoError(c.t, c.logs[from.options.Server].Append(out.HardState, out.Entries))
	from.Persisted(from.apply)
	for _, s := range append(out.Sends, from.output.Take().Sends...) {
		if m, ok := s.Message.(*wire.Raft); ok && s.Server == to {
			for _, data := range m.Data {
				n += len(data)
			}
		}
	}
	return n
}

// A follower that was paused answers all its queued heartbeats at once. The leader must send the
// missing entries once per tick, not once per response.
func TestHeartbeatResponsesCauseOneResendPerTick(t *testing.T) {
	b := newCluster(t, 3).boot()
	paused := b.leader()
	id := b.members[paused].id
	b.kill(paused)
	b.waitLeader()
	const entries = 20
	for range entries {
		b.commit()
	}

	// Each turn gets 1,000 responses. Only the first turn of a tick sends the entries.
	leader := b.members[b.leader()]
	answer, _ := encodeRaft(&raftpb.Message{Type: raftpb.MsgHeartbeatResp.Enum(), From: &id, To: &leader.id, Term: new(leader.Term())})
	frame := &wire.Raft{Shard: 1, From: id, To: leader.id, Messages: slices.Repeat([][]byte{answer}, 1000)}
	for tick := range 3 { // each tick resends, because the entries may have been lost
		leader.Tick()
		for turn, want := range []int{entries, 0} {
			leader.Step(paused, frame)
			require.Equal(t, want, b.entriesTo(leader, paused), "tick %d, turn %d", tick, turn)
		}
	}

	// The follower catches up when it runs again.
	b.start(paused)
	b.tick(3)
	b.wantAppliedOnce()
}

// In one turn, a follower that is far behind is sent at most inflightBytes plus one message.
func TestCatchUpIsLimitedToInflightBytes(t *testing.T) {
	b := newCluster(t, 3).boot()
	behind := b.leader()%3 + 1
	b.kill(behind)
	for range inflightBytes>>20 + 8 {
		require.NoError(t, b.members[b.leader()].Propose(make([]byte, 1<<20)))
		b.settle()
	}

	// Measure the largest frame while the follower catches up.
	most := 0
	b.drop = func(l envelope) bool {
		size := 0
		if m, ok := l.m.(*wire.Raft); ok {
			for i := range m.Messages {
				size += m.Size(i)
			}
		}
		most = max(most, size)
		return size > wire.MaxFrameBytes // this test has no transport to split large frames
	}
	b.start(behind)
	b.tick(3)
	require.Greater(t, most, wire.MaxFrameBytes)
	require.LessOrEqual(t, most, inflightBytes+2<<20)
}
