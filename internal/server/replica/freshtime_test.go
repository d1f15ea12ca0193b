package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// newHeldBank returns a bank in which account 1 holds 6 of its 10 until second 3.
func newHeldBank(t *testing.T) *bank {
	b := newBank(t).boot()
	hold := ledger.Transfer{ID: id(1), Kind: ledger.KindHold, Debit: 1, Credit: 2, Amount: ledger.Units(6), UserData: 3}
	wantResult(t, b.transfer(hold.Record()), "committed")
	return b
}

func spendEverything(n byte) *wire.TransferRequest {
	return transferOf(transfer{id: n, from: 1, to: 2, amount: 10}.record())
}

// delayTo returns the messages that are sent to a server during a step, instead of delivering them.
func (b *bank) delayTo(s shard.ServerID, step func()) (late []envelope) {
	b.drop = func(l envelope) bool {
		if l.to == s {
			late = append(late, l)
		}
		return l.to == s
	}
	step()
	b.drop = nil
	return late
}

func TestPaymentAfterAStallFindsTheHoldExpired(t *testing.T) {
	b := newHeldBank(t)
	late := b.delayTo(b.leader(1), func() { b.tick(1) })
	b.clockNs = 5e9
	b.bus = late
	wantResult(t, b.ask(b.leader(1), spendEverything(2)), "committed")
}

func TestClocksFromBeforeAStallDoNotCount(t *testing.T) {
	b := newBank(t).boot()
	for n, end := range []uint64{1, 3} {
		hold := ledger.Transfer{ID: id(byte(1 + n)), Kind: ledger.KindHold, Debit: 1, Credit: 2, Amount: ledger.Units(3), UserData: end}
		wantResult(t, b.transfer(hold.Record()), "committed")
	}
	// The followers reply to a first round at second 1, and the leader reads that only at second 5.
	leader := b.leader(1)
	b.clockNs = 1e9
	first := b.call(leader, transferOf(transfer{id: 3, from: 3, to: 4, amount: 1}.record()))
	late := b.delayTo(leader, b.settle)
	b.clockNs = 5e9
	second := b.call(leader, spendEverything(4))
	b.bus = late
	b.settle()
	wantResult(t, b.onlyReply(first), "committed")
	wantResult(t, b.onlyReply(second), "committed")
}

func TestLeadersOwnClockEndsNoHold(t *testing.T) {
	b := newHeldBank(t)
	leader := b.replicas[b.leader(1)]
	b.aheadNs = map[shard.ServerID]int64{b.leader(1): 3600e9}
	wantResult(t, b.ask(b.leader(1), spendEverything(2)), "aborted(insufficient_funds)")
	_, open := leader.state.Hold(id(1))
	require.True(t, open, "the hold has ended")
}

func TestProposalWaitsForClocksOnlyIfAHoldIsDue(t *testing.T) {
	b := newHeldBank(t)
	leader := b.replicas[b.leader(1)]
	b.call(b.leader(1), spendEverything(2))
	require.Len(t, leader.Turn(2e9).Entries, 1)
}
