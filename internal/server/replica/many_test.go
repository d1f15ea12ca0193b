package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
)

// overThreeShards takes all the money of account 3, and pays it to accounts on C2 and C3.
func overThreeShards() ledger.Operation {
	return ledger.Link(
		transfer{id: 1, from: 3, to: 1003, amount: 6}.record(),
		transfer{id: 1, from: 3, to: 2003, amount: 4}.record(),
	)
}

func (b *bank) cutOff(id shard.ID, cut bool) {
	for _, s := range b.topology.Cluster(id).Servers {
		b.cut[s.ID] = cut
	}
}

// TestOneMissingVoteDoesNotProveATransferUndecided: C2 has not voted, but C3 has refused, so the
// reserved money is free. Neither a refusal nor a read may rest on the answer of C2 alone.
func TestOneMissingVoteDoesNotProveATransferUndecided(t *testing.T) {
	b := newBank(t).boot()
	b.prepare(1, overThreeShards()...)
	b.ask(b.leader(3), &wire.CancelRequest{IDs: []ledger.TransferID{id(1)}})

	// While only C2 answers, the read and the payment wait.
	b.dropInquiries(2)
	read := b.call(b.leader(1), &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{3}})
	pay := b.call(b.leader(1), transferOf(transfer{id: 2, from: 3, to: 4, amount: 10}.record()))
	b.tick(10)
	require.Empty(t, b.replies[read])
	require.Empty(t, b.replies[pay])

	// C3's answer frees the money.
	b.drop = nil
	b.tick(6)
	require.Zero(t, b.onlyReply(read).Balances[0].DebitsPending)
	wantResult(t, b.onlyReply(pay), "committed")
}

// TestUndecidedTransfersAreNotAwaited: one shard's None (no vote yet) and another shard's YES, in
// either order, show that a transfer is undecided. A refusal then waits neither for its debit nor
// for its credit.
func TestUndecidedTransfersAreNotAwaited(t *testing.T) {
	for _, first := range []shard.ID{2, 3} {
		b := newBank(t).boot()
		op := ledger.Link(
			transfer{id: 1, from: 3, to: 1003, amount: 10}.record(),
			transfer{id: 1, from: 2003, to: 4, amount: 5}.record(),
		)
		b.prepare(1, op...)
		b.prepare(2, op...)
		b.dropInquiries(first)
		debited := b.call(b.leader(1), transferOf(transfer{id: 2, from: 3, to: 5, amount: 1}.record()))
		credited := b.call(b.leader(1), transferOf(transfer{id: 3, from: 4, to: 5, amount: 11}.record()))
		b.tick(2)
		b.dropInquiries(5 - first)
		b.tick(6)
		wantResult(t, b.onlyReply(debited), "aborted(insufficient_funds)")
		wantResult(t, b.onlyReply(credited), "aborted(insufficient_funds)")
	}
}

// TestOutcomeReplacesYes: C1 has the YES of C2, and C3 is down. C1 learns the outcome from C2.
func TestOutcomeReplacesYes(t *testing.T) {
	for _, commits := range []bool{false, true} {
		b := newBank(t).boot()
		op := overThreeShards()
		yes1, yes2 := b.prepare(1, op...).Blocks, b.prepare(2, op...).Blocks
		want := "0"
		if !commits {
			b.ask(b.leader(3), &wire.CancelRequest{IDs: []ledger.TransferID{id(1)}})
			want = "10"
		}
		b.ask(b.leader(2), &wire.FinishRequest{Blocks: append(yes1, b.prepare(3, op...).Blocks...)})
		b.cutOff(3, true)
		b.ask(b.leader(1), &wire.FinishRequest{Blocks: yes2})
		b.tick(2)
		b.wantBalances(map[shard.Account]string{3: "10 out 10"}) // one YES of two decides nothing
		b.tick(int(b.timing.InquireTicks) + 5)
		b.wantBalances(map[shard.Account]string{3: want})
	}
}

// TestVotesWaitForEveryGreeting: the answer of one other participant is not enough for a new leader.
func TestVotesWaitForEveryGreeting(t *testing.T) {
	b := newBank(t).boot()
	b.cutOff(3, true)
	b.kill(b.leader(1))
	b.waitLeaders(1)
	wantResult(t, b.prepare(1, transfer{id: 2, from: 1, to: 1001, amount: 1}.record()), "prepared")
	op := overThreeShards()
	poison := &wire.InquireRequest{Poison: true, Items: []wire.Inquiry{{ID: op.ID(), Digest: op.Digest(), Participants: []shard.ID{1, 2, 3}}}}
	for _, m := range []wire.Message{prepareOf(op...), poison} {
		r := b.ask(b.leader(1), m)
		require.Len(t, r.Results, 1, "%T before C3 has answered", m)
		require.Equal(t, ledger.ResultDefer, r.Results[0].Code, "%T before C3 has answered", m)
		require.Empty(t, r.Blocks, "%T before C3 has answered", m)
	}
	b.cutOff(3, false)
	b.tick(6 * raftgroup.ElectionTicks)
	wantResult(t, b.prepare(1, op...), "prepared")
}

// TestManyShardsWaitForTheLevel checks that a shard that is not upgraded refuses such a transfer
// without recording anything. If a client has prepared it on an upgraded shard anyway, recovery
// frees the money there.
func TestManyShardsWaitForTheLevel(t *testing.T) {
	b := newBank(t)
	for _, c := range b.topology.Clusters {
		b.startFromOldLogs(c.Shard)
	}
	b.waitLeaders()
	b.tick(10)

	// Only C1 is upgraded.
	b.ask(b.leader(1), &wire.ChangeRequest{Changes: []ledger.Change{ledger.RaiseLevel(ledger.LevelFacts)}})
	for s, want := range map[shard.ID]uint32{1: ledger.LevelFacts, 2: ledger.LevelFirst} {
		require.Equal(t, want, b.ask(b.leader(s), &wire.StatusRequest{IDs: []ledger.TransferID{id(1)}}).Level, "the level of %s", s)
	}

	// C2 refuses each transfer, but C1 prepares it.
	for _, op := range []ledger.Operation{overThreeShards(), ledger.Link(
		transfer{id: 2, from: 5, to: 6, amount: 1}.record(),
		transfer{id: 2, from: 1005, to: 1006, amount: 1}.record(),
	)} {
		r := b.prepare(2, op...)
		require.Equal(t, wire.StatusBadRequest, r.Status, "transfer %s", op.ID())
		require.Contains(t, r.Text, "raftbank upgrade finish", "transfer %s", op.ID())
		_, known := b.replicas[b.leader(2)].state.Lookup(op.ID())
		require.False(t, known, "the refusal has used up the id")
		wantResult(t, b.prepare(1, op...), "prepared")
	}

	// Recovery frees the money on C1.
	b.tick(int(b.timing.PoisonTicks + 2*b.timing.InquireTicks))
	b.wantBalances(map[shard.Account]string{3: "10", 5: "10"})
}

func TestStatusShowsVotesWithAnyNumberOfParticipants(t *testing.T) {
	b := newBank(t).boot()
	b.prepare(1, overThreeShards()...)
	b.prepare(1, transfer{id: 2, from: 5, to: 1005, amount: 1}.record())
	results := b.ask(b.leader(1), &wire.StatusRequest{IDs: []ledger.TransferID{id(1), id(2), id(3)}}).Results
	require.Equal(t, ledger.Prepared, results[0].State, "three participants")
	require.Equal(t, ledger.Prepared, results[1].State, "two participants")
	require.Equal(t, ledger.None, results[2].State, "an unknown id")
}
