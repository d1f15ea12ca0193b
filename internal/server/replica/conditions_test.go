package replica

import (
	"math/big"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// ifBalance returns the transfer with the condition that an account has a balance. All begin with 10.
func (x transfer) ifBalance(a shard.Account, balance int64) ledger.Operation {
	n := big.NewInt(balance)
	return ledger.Operation{x.record()}.WithConditions([]ledger.Condition{{Account: a, Min: n, Max: n}})
}

func TestCrossingConditionsPayOnlyTheLowerID(t *testing.T) {
	b := newBankWithoutRecoveryTimers(t)
	low := transfer{id: 1, from: 3, to: 1003, amount: 1}.ifBalance(3, 10)
	high := transfer{id: 2, from: 1003, to: 3, amount: 1}.ifBalance(1003, 10)
	wantResult(t, b.prepare(2, low...), "prepared")
	wantResult(t, b.prepare(1, high...), "prepared")

	// The lower id waits for the other payment, which gives way.
	n := b.call(b.leader(1), prepareOf(low...))
	b.tick(6)
	require.Empty(t, b.replies[n])
	wantResult(t, b.prepare(2, high...), "aborted(condition_failed)")

	// The waiting leader finds that out without a FINISH.
	b.tick(6)
	wantResult(t, b.onlyReply(n), "prepared")
}

func TestFeeBetweenTwoVotesFailsTheCondition(t *testing.T) {
	b := newBank(t).boot()
	repayment := transfer{id: 1, from: 1003, to: 3, amount: 5}.ifBalance(3, 10)
	wantResult(t, b.prepare(2, repayment...), "prepared")
	wantResult(t, b.transfer(transfer{id: 2, from: 3, to: shard.Fees, amount: 1}.record()), "committed")
	wantResult(t, b.prepare(1, repayment...), "aborted(condition_failed)")
}

// A caller that has been told "committed" can rely on the new balance at once.
func TestConditionSeesAPaymentThatIsCommittedButNotFinished(t *testing.T) {
	b := newBankWithoutRecoveryTimers(t)
	first := transfer{id: 1, from: 1003, to: 3, amount: 5}.ifBalance(3, 10)
	b.prepare(2, first...)
	b.prepare(1, first...)
	second := transfer{id: 2, from: 1003, to: 3, amount: 5}.ifBalance(3, 15)
	b.prepare(2, second...)
	wantResult(t, b.prepare(1, second...), "prepared")
}

func TestConditionWaitsForAnUndecidedPayment(t *testing.T) {
	b := newBankWithoutRecoveryTimers(t)
	credit := transfer{id: 1, from: 1003, to: 3, amount: 5}.record()
	b.prepare(1, credit)

	// A payment without conditions in the same request is answered at once.
	waiting := transfer{id: 2, from: 3, to: 4, amount: 1}.ifBalance(3, 15)
	n := b.call(b.leader(1), transferOf(slices.Concat(waiting, ledger.Operation{transfer{id: 3, from: 5, to: 4, amount: 1}.record()})...))
	b.tick(20)
	require.Equal(t, []wire.Run{{First: 1, Count: 1}}, b.onlyReply(n).Committed)

	// The leader has waited without proposing it again and again.
	require.EqualValues(t, 2, b.replicas[b.leader(1)].Group.Counters["deferred"])

	b.prepare(2, credit)
	b.tick(6)
	require.Len(t, b.replies[n], 2)
	wantResult(t, b.replies[n][1], "committed")
}

// Two small debits are undecided. The condition holds as soon as either of them has failed.
func TestConditionWaitsOnlyWhileAPaymentMatters(t *testing.T) {
	b := newBankWithoutRecoveryTimers(t)
	b.prepare(1, transfer{id: 1, from: 3, to: 1003, amount: 1}.record())
	b.prepare(1, transfer{id: 2, from: 3, to: 1003, amount: 1}.record())
	op := ledger.Operation{transfer{id: 3, from: 3, to: 4, amount: 1}.record()}.WithConditions([]ledger.Condition{{Account: 3, Min: big.NewInt(9)}})
	n := b.call(b.leader(1), transferOf(op...))
	b.tick(6)
	require.Empty(t, b.replies[n])

	b.ask(b.leader(2), &wire.CancelRequest{IDs: []ledger.TransferID{id(2)}})
	b.tick(6)
	wantResult(t, b.onlyReply(n), "committed")
}
