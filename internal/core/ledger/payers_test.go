package ledger

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// sides are the payer and the payee of one part.
type sides struct{ from, to shard.Account }

// parts returns an operation in which each part moves 10.
func parts(id uint64, all []sides) Operation {
	var op Operation
	for _, s := range all {
		op = append(op, transfer{id: id, from: s.from, to: s.to, amount: 10}.record())
	}
	return Link(op...)
}

// Two payers lack funds because of prepared transfers. Apply may refuse only for the account whose
// transfers the leader has settled (Command.Settled), and must defer for the other.
func TestOnlyTheSettledPayerIsRefusedForFunds(t *testing.T) {
	m := open(1, 20)
	first := transfer{id: 1, from: 1, to: 11, amount: 15}.record()
	m.prepare(first)
	m.prepare(transfer{id: 2, from: 2, to: 11, amount: 15}.record())
	op := parts(3, []sides{{from: 1, to: 3}, {from: 2, to: 3}}) // each pays 10, but has only 5 available

	// With both short, the operation is deferred for the first.
	r := m.do(Command{Kind: CmdTransfer, Records: op})
	require.Equal(t, ResultDefer, r.Code)
	require.Equal(t, shard.Account(1), r.Account)
	funds1, funds2 := m.FundsFor(op, 1), m.FundsFor(op, 2)
	require.True(t, funds1.Short())
	require.True(t, funds2.Short())

	// An abort frees the funds of account 1. Settling that account does not refuse account 2.
	m.finish(first, false, ShardFact{Shard: 2, Fact: FactAborted})
	funds1, funds2 = m.FundsFor(op, 1), m.FundsFor(op, 2)
	require.False(t, funds1.Short())
	require.True(t, funds2.Short())
	r = m.do(Command{Kind: CmdTransfer, Records: op, Settled: 1})
	require.Equal(t, ResultDefer, r.Code)
	require.Equal(t, shard.Account(2), r.Account)

	// Settling account 2 does.
	r = m.do(Command{Kind: CmdTransfer, Records: op, Settled: 2})
	require.Equal(t, Aborted, r.State)
	require.Equal(t, ReasonInsufficientFunds, r.Reason)
	require.Equal(t, shard.Account(2), r.Account)
}

// The sum of 16 parts of MaxMoved fits in an Amount. Larger parts, whose sum could wrap around at
// 2^128, are refused.
func TestSumOfPartsCannotOverflow(t *testing.T) {
	m := open(1, 20)
	var op Operation
	for range MaxParts {
		op = append(op, edit(transfer{id: 1, from: 1, to: 2, amount: 1}.record(), func(t *Transfer) { t.Amount = MaxMoved }))
	}
	r := m.do(Command{Kind: CmdTransfer, Records: Link(op...)})
	require.Equal(t, ReasonInsufficientFunds, r.Reason)
	require.Equal(t, Units(20), r.Available)

	// Three parts that add up to 2^128 are invalid.
	op = op[:4]
	for i := range 3 {
		op[i] = edit(transfer{id: 1, from: 1, to: shard.World + shard.Account(i), amount: 1}.record(), func(t *Transfer) { t.Amount = Amount{Hi: 1<<64/3 + uint64(i/2)} })
	}
	require.Equal(t, ReasonBadAmount, m.do(Command{Kind: CmdTransfer, Records: Link(op...)}).Reason, "parts that come to 2^128")
}
