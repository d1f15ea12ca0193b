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

// TestRefusalNamesOnePayer: a leader has settled what was pending on one account that was short. Apply may then refuse for that one alone, and the
// funds that it reckons with are that account's.
func TestRefusalNamesOnePayer(t *testing.T) {
	m := open(1, 20)
	first := testRecord(1, 1, 11, 15)
	m.prepare(first)
	m.prepare(testRecord(2, 2, 11, 15))
	op := parts(3, 1, 3, 2, 3) // both pay 10, and have 5 each beside what is pending
	if r := m.do(Command{Kind: CmdTransfer, Records: op}); r.Code != ResultDefer || r.Account != 1 {
		t.Fatalf("with both short: %+v", r)
	}
	if first, second := m.FundsFor(op, 1), m.FundsFor(op, 2); !first.Short() || !second.Short() {
		t.Error("an account with 5 left can pay 10")
	}
	m.finish(first, false, ShardFact{Shard: 2, Fact: FactAborted})
	if first, second := m.FundsFor(op, 1), m.FundsFor(op, 2); first.Short() || !second.Short() {
		t.Error("the funds of one payer are told as the other's")
	}
	if r := m.do(Command{Kind: CmdTransfer, Records: op, Settled: 1}); r.Code != ResultDefer || r.Account != 2 {
		t.Errorf("what was settled for account 1 refused account 2: %+v", r)
	}
	if r := m.do(Command{Kind: CmdTransfer, Records: op, Settled: 2}); r.State != Aborted || r.Reason != ReasonInsufficientFunds || r.Account != 2 {
		t.Errorf("settled for account 2, which is short: %+v", r)
	}
}

// TestPartsDoNotWrap: 16 of the largest parts are still a number, and larger ones, which could come to 2^128 and a little, are refused.
func TestPartsDoNotWrap(t *testing.T) {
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
