package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
)

// The leader sends each follower one message per transfer. Followers learn of the commit with the
// next append, or at the next tick.
func TestCommitIndexRidesWithTheNextAppend(t *testing.T) {
	b := newBank(t).boot()
	lead := b.leader(1)
	appends := 0
	b.drop = func(l envelope) bool {
		if _, isRaft := l.m.(*wire.Raft); isRaft && l.from == lead {
			appends++
		}
		return false
	}
	wantApplied := func(behind uint64) {
		t.Helper()
		at, _ := b.replicas[lead].state.Applied()
		for _, s := range b.topology.Cluster(1).Servers {
			got, _ := b.replicas[s.ID].state.Applied()
			if s.ID != lead {
				require.Equal(t, at-behind, got, "server %d", s.ID)
			}
		}
	}

	// After each transfer, the followers are one entry behind.
	for i := range 3 {
		wantResult(t, b.transfer(transfer{id: byte(i + 1), from: 1, to: 2, amount: 1}.record()), "committed")
		wantApplied(1)
	}
	require.Equal(t, 3*2, appends, "messages for three transfers and two followers")

	// They catch up at the next tick.
	b.tick(1)
	wantApplied(0)
	b.wantConsistent()
}

// TestHeldAppendsEndWithLeadership deposes a leader while it holds back an append.
func TestHeldAppendsEndWithLeadership(t *testing.T) {
	b := newBank(t).boot()
	lead := b.leader(1)
	wantResult(t, b.transfer(transfer{id: 1, from: 1, to: 2, amount: 1}.record()), "committed")

	// The leader is cut off. It steps down, and has nothing left to send.
	r := b.replicas[lead]
	b.cut[lead] = true
	for range 5 * raftgroup.ElectionTicks {
		b.tick(1)
	}
	require.False(t, r.Group.IsLeader())
	require.False(t, r.HasWork())

	// The cluster continues when the server is back.
	b.cut[lead] = false
	b.waitLeaders(1)
	wantResult(t, b.transfer(transfer{id: 2, from: 1, to: 2, amount: 1}.record()), "committed")
	b.tick(1)
	b.wantBalances(map[shard.Account]string{1: "8", 2: "12"})
}

// Proposals that arrive while an entry is in flight are batched into the next entry. A large
// proposal is appended without waiting.
func TestSmallProposalsWaitForTheOneBefore(t *testing.T) {
	b := newBank(t).boot()
	lead := b.leader(1)
	r := b.replicas[lead]
	turn := func() {
		for r.HasWork() {
			out := r.Turn(0)
			b.take(lead, out)
			require.NoError(t, b.logs[lead].Append(out.HardState, out.Entries, out.Sync))
			b.take(lead, r.Persisted())
		}
	}
	entries := func() uint64 { last, _ := b.logs[lead].LastIndex(); return last }
	request := func(n, count int) uint64 {
		q := &wire.TransferRequest{}
		for i := range count {
			rec := transfer{id: byte(n), from: 1, to: 2, amount: 1}.record()
			rec[0], rec[1] = byte(i), byte(i>>8)
			q.Records = append(q.Records, rec)
		}
		return b.call(lead, q)
	}

	// While the first entry is in flight, three small proposals wait.
	before := entries()
	calls := []uint64{request(1, 1)}
	turn()
	for n := range 3 {
		calls = append(calls, request(n+2, 1))
		turn()
	}
	require.Equal(t, before+1, entries())

	// A large proposal does not wait.
	calls = append(calls, request(9, fullBytes/ledger.RecordSize+1))
	turn()
	require.Equal(t, before+2, entries())

	// All of them are answered in the end.
	b.settle()
	for _, n := range calls {
		require.Equal(t, wire.StatusOK, b.onlyReply(n).Status, "call %d", n)
	}
}
