package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// untilSilentTicks is long enough for a shard to count as silent, and too short for recovery to
// abort (poison) its transfers.
const untilSilentTicks = 50

// inDoubt returns a bank in which all money of account 3 is reserved for a transfer with C2.
func inDoubt(t *testing.T) *bank {
	b := newBank(t).boot()
	b.prepare(1, transfer{id: 1, from: 3, to: 1003, amount: 10}.record())
	return b
}

// sendRead is startRead for a read that need not wait.
func (b *bank) sendRead(a shard.Account) uint64 {
	n := b.call(b.leader(1), &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{a}})
	b.settle()
	return n
}

func TestRequestsDoNotWaitForASilentShard(t *testing.T) {
	b := inDoubt(t)
	b.dropInquiries()
	waiting := b.startRead(3)

	// Once C2 counts as silent, reads of the account are refused, and name C2.
	b.tick(untilSilentTicks)
	for name, n := range map[string]uint64{"a waiting read": waiting, "a new read": b.sendRead(3)} {
		r := b.onlyReply(n)
		require.Equal(t, wire.StatusBusy, r.Status, name)
		require.Equal(t, shard.ID(2), r.Awaited, name)
		require.Contains(t, r.Text, "waits for C2", name)
	}
	require.Equal(t, wire.StatusOK, b.onlyReply(b.sendRead(4)).Status, "a read of another account")

	// A transfer of the reserved money is not decided, and names C2 too.
	r := b.transfer(transfer{id: 2, from: 3, to: 4, amount: 1}.record())
	require.Len(t, r.Results, 1)
	require.Equal(t, ledger.ResultDefer, r.Results[0].Code)
	require.Equal(t, shard.ID(2), r.Awaited)

	// Both work again when C2 is back.
	b.drop = nil
	b.tick(giveUpEveryTicks)
	b.sendRead(3) // asks C2 again, before the transfer's timer does
	require.Equal(t, wire.StatusOK, b.onlyReply(b.sendRead(3)).Status, "a read after the outage")
	b.tick(200)
	wantResult(t, b.transfer(transfer{id: 2, from: 3, to: 4, amount: 1}.record()), "committed")
}

func TestShardThatHasNotVotedIsNotSilent(t *testing.T) {
	b := inDoubt(t)
	b.tick(untilSilentTicks)
	require.Equal(t, wire.StatusOK, b.onlyReply(b.sendRead(3)).Status)
}

func TestWaitForAFinalTimeGetsKeepalives(t *testing.T) {
	b := inDoubt(t)
	r := b.replicas[b.leader(1)]
	awaitFinal(r, r.state.BookNs())
	b.tick(4 * keepaliveTicks)
	require.GreaterOrEqual(t, len(b.replies[0]), 2, "without keepalives, the client takes the leader for dead")
}
