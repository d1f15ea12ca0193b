package ledger

import (
	"testing"

	"raftbank/internal/core/shard"
)

func parts(id uint64, sides ...shard.Account) Operation {
	var op Operation
	for i := 0; i < len(sides); i += 2 {
		op = append(op, Transfer{ID: testID(id), Debit: sides[i], Credit: sides[i+1], Amount: Units(10)}.Record())
	}
	return Link(op...)
}

// Two payers lack funds because of prepared transfers. Apply may refuse only for the account whose
// transfers the leader has settled (Command.Settled), and must defer for the other.
func TestOnlyTheSettledPayerIsRefusedForFunds(t *testing.T) {
	m := open(1, 20)
	first := testRecord(1, 1, 11, 15)
	m.prepare(first)
	m.prepare(testRecord(2, 2, 11, 15))
	op := parts(3, 1, 3, 2, 3) // each pays 10, but has only 5 available
	if r := m.do(Command{Kind: CmdTransfer, Records: op}); r.Code != ResultDefer || r.Account != 1 {
		t.Fatalf("with both short: %+v", r)
	}
	if first, second := m.FundsFor(op, 1), m.FundsFor(op, 2); !first.Short() || !second.Short() {
		t.Error("an account with 5 left can pay 10")
	}
	m.finish(first, false, ShardFact{Shard: 2, Fact: FactAborted})
	if first, second := m.FundsFor(op, 1), m.FundsFor(op, 2); first.Short() || !second.Short() {
		t.Error("FundsFor confuses the two payers")
	}
	if r := m.do(Command{Kind: CmdTransfer, Records: op, Settled: 1}); r.Code != ResultDefer || r.Account != 2 {
		t.Errorf("what was settled for account 1 refused account 2: %+v", r)
	}
	if r := m.do(Command{Kind: CmdTransfer, Records: op, Settled: 2}); r.State != Aborted || r.Reason != ReasonInsufficientFunds || r.Account != 2 {
		t.Errorf("settled for account 2, which is short: %+v", r)
	}
}

// The sum of 16 parts of MaxMoved fits in an Amount. Larger parts, whose sum could wrap around at
// 2^128, are refused.
func TestSumOfPartsCannotOverflow(t *testing.T) {
	m := open(1, 20)
	var op Operation
	for range MaxParts {
		op = append(op, edit(testRecord(1, 1, 2, 1), func(t *Transfer) { t.Amount = MaxMoved }))
	}
	if r := m.do(Command{Kind: CmdTransfer, Records: Link(op...)}); r.Reason != ReasonInsufficientFunds || r.Available != Units(20) {
		t.Errorf("16 of the largest parts: %+v", r)
	}
	op = op[:4]
	for i := range 3 {
		op[i] = edit(testRecord(1, 1, shard.World+shard.Account(i), 1), func(t *Transfer) { t.Amount = Amount{Hi: 1<<64/3 + uint64(i/2)} })
	}
	if r := m.do(Command{Kind: CmdTransfer, Records: Link(op...)}); r.Reason != ReasonBadAmount {
		t.Errorf("parts that come to 2^128: %+v", r)
	}
}
