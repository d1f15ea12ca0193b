package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
)

func inquiryOf(rec ledger.Record, parts ...shard.ID) wire.Inquiry {
	return wire.Inquiry{ID: rec.ID(), Digest: ledger.DigestOf(rec), Participants: parts}
}

func TestBadPoisonRefusesTheWholeRequest(t *testing.T) {
	b := newBank(t).boot()
	good := transfer{id: 1, from: 3, to: 1003, amount: 4}.record()
	bad := transfer{id: 2, from: 1003, to: 2003, amount: 4}.record()
	n := b.call(b.leader(1), &wire.InquireRequest{Poison: true, Items: []wire.Inquiry{
		inquiryOf(good, 1, 2), inquiryOf(bad, 2, 3),
	}})
	b.settle()
	require.Equal(t, wire.StatusBadRequest, b.onlyReply(n).Status)
	_, known := b.replicas[b.leader(1)].state.Lookup(good.ID())
	require.False(t, known, "a refused request wrote a tombstone")
}

// TestPoisonedInquiriesShareNoBlock checks that votes share a block, and its MAC, only with votes of the
// same participants.
func TestPoisonedInquiriesShareNoBlock(t *testing.T) {
	b := newBank(t).boot()
	r := b.ask(b.leader(1), &wire.InquireRequest{Poison: true, Items: []wire.Inquiry{
		inquiryOf(transfer{id: 1, from: 3, to: 1003, amount: 4}.record(), 1, 2),
		inquiryOf(transfer{id: 2, from: 3, to: 2003, amount: 4}.record(), 1, 3),
		inquiryOf(transfer{id: 3, from: 5, to: 1005, amount: 4}.record(), 1, 2),
	}})
	require.Len(t, r.Blocks, 2)
	require.Len(t, r.Blocks[0].Votes, 2)
	require.Len(t, r.Blocks[1].Votes, 1)
	require.Equal(t, id(2), r.Blocks[1].Votes[0].ID)
}

func TestFinishIsRefusedOverTheInflightLimit(t *testing.T) {
	b := newBank(t)
	b.limits.InflightBytes = 1 << 10
	b.boot()
	rec := transfer{id: 1, from: 3, to: 1003, amount: 4}.record()
	v1, v2 := b.prepare(1, rec), b.prepare(2, rec)
	lead := b.replicas[b.leader(1)]
	lead.queue.bytes += 2<<10 + 1 // pretend that more than twice the limit is in flight
	m := &wire.FinishRequest{Blocks: []txn.Block{v1.Blocks[0], v2.Blocks[0]}}
	require.Equal(t, wire.StatusBusy, b.ask(b.leader(1), m).Status)

	// The client does not retry. Recovery finishes the transfer, although the limit is still
	// exceeded.
	b.tick(int(txn.DefaultTiming.InquireTicks) + 5)
	b.wantBalances(map[shard.Account]string{3: "6", 1003: "14"})
}

func TestLostDataAlarmOutlivesItsLeader(t *testing.T) {
	b := newBank(t).boot()
	lead := b.leader(1)
	late := lead%3 + 1
	b.kill(late)

	// C1 is shown its own certificate for a vote that its log lacks, and raises the alarm.
	rec := transfer{id: 1, from: 3, to: 1003, amount: 4}.record()
	yes := []txn.Vote{{ID: rec.ID(), Digest: ledger.DigestOf(rec), Fact: ledger.FactYes}}
	b.ask(lead, &wire.FinishRequest{Blocks: []txn.Block{b.keys.Sign(1, latest, yes), b.keys.Sign(2, latest, yes)}})
	b.tick(1)

	// The alarm outlasts the leader, and reaches a server that starts later.
	b.kill(lead)
	b.start(late) // it was down when the alarm was raised
	b.tick(21)
	for _, s := range b.topology.Cluster(1).Servers {
		r := b.replicas[s.ID]
		if r != nil {
			require.Contains(t, r.status().Note, "lost data", "server %d does not show the alarm", s.ID)
		}
	}

	// C1 elects no leader and serves nothing, but C2 continues.
	b.tick(4 * raftgroup.ElectionTicks)
	for s := range b.replicas {
		if _, c, _ := b.topology.Server(s); c.Shard != 1 {
			continue
		}
		r := b.ask(s, transferOf(transfer{id: 2, from: 1, to: 2, amount: 1}.record()))
		require.Equal(t, wire.StatusNotReady, r.Status, "server %d serves", s)
		require.Contains(t, r.Text, "lost data", "server %d serves", s)
		require.Equal(t, wire.CodeLostData, r.Code)
	}
	require.Zero(t, b.leader(1))
	wantResult(t, b.transfer(transfer{id: 3, from: 1001, to: 1002, amount: 1}.record()), "committed")

	// Another shard's server cannot stop this one.
	b.replicas[b.leader(2)].StepPeer(lead, &wire.Alarm{Text: "lost data: not yours"})
	wantResult(t, b.transfer(transfer{id: 4, from: 1001, to: 1002, amount: 1}.record()), "committed")

	// The alarm is saved on disk, so it survives a restart.
	require.NotEmpty(t, b.alarms[late])
	require.Equal(t, b.alarms[lead], b.alarms[late])
	b.kill(late)
	b.start(late)
	require.Contains(t, b.replicas[late].status().Note, "lost data", "after a restart")
}
