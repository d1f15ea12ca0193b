package ledger

import (
	"testing"

	"raftbank/internal/core/shard"
)

// A refused payment must not create a company account in its currency. Otherwise any caller that
// may pay could create one for every possible currency code.
func TestRefusedPaymentLeavesNoAccount(t *testing.T) {
	m := open(1, 20)
	before := m.accounts.Len()
	xyz, _ := shard.ParseCurrency("XYZ")
	pay := func(id uint64, from shard.Account, c shard.Currency) Result {
		return m.do(Command{Kind: CmdTransfer, Records: []Record{edit(testRecord(id, from, shard.Fees, 1), func(t *Transfer) { t.Currency = c })}})
	}
	if r := pay(1, 1, xyz); r.Reason != ReasonBadCurrency || r.State != Aborted || m.accounts.Len() != before {
		t.Errorf("in a currency other than the payer's: %+v, %d accounts more", r, m.accounts.Len()-before)
	}
	if r := pay(2, 1, 0xff000001); r.Reason != ReasonBadCurrency || r.Code != ResultNoEffect {
		t.Errorf("in an invalid currency: %+v", r)
	}
	if r := pay(3, shard.World, xyz); r.State != Committed || m.accounts.Len() != before+2 {
		t.Errorf("from @world: %+v, %d accounts more", r, m.accounts.Len()-before)
	}
}

// The limit survives a checkpoint, and releasing a hold makes room for exactly one more.
func TestHoldsPerAccountAreLimited(t *testing.T) {
	m := open(1, 1<<40)
	hold := func(id uint64) Result {
		return m.do(Command{Kind: CmdTransfer, Records: []Record{Transfer{ID: testID(id), Debit: 1, Credit: 2, Amount: Units(1), UserData: MaxHoldEnd, Kind: KindHold}.Record()}})
	}
	for id := range uint64(MaxHolds) {
		if r := hold(id + 1); r.State != Committed {
			t.Fatalf("hold %d: %+v, want committed", id, r)
		}
	}
	if r := hold(MaxHolds + 1); r.Reason != ReasonFull || r.Account != 1 {
		t.Errorf("one more: %+v", r)
	}
	m.State = viaCheckpoint(t, m.State)
	m.do(Command{Kind: CmdTransfer, Records: []Record{Transfer{ID: testID(7), Debit: 1, Kind: KindRelease}.Record()}})
	if r := hold(MaxHolds + 2); r.State != Committed {
		t.Errorf("after one has ended: %+v", r)
	}
	if r := hold(MaxHolds + 3); r.Reason != ReasonFull {
		t.Errorf("one more again: %+v", r)
	}
}

// PreparedOn must find a company account's prepared transfers in any currency, so that a statement
// of @fees can settle them first.
func TestPreparedOnBankAccount(t *testing.T) {
	m := open(1, 20)
	eur, _ := shard.ParseCurrency("EUR")
	name := "a"
	for home := shard.ID(0); home != 1; name += "a" {
		home, _ = testMap().Shard(shard.InSeries(shard.SeriesOf(name+"a"), 1))
	}
	a := m.do(Command{Kind: CmdChange, Changes: []Change{Opening{Name: name, Currency: eur, CreditLine: Units(9)}.Change()}}).Account
	op := parts(1, a, shard.Fees, shard.Exchange, 11)
	op[0] = edit(op[0], func(t *Transfer) { t.Currency, t.Amount = eur, Units(3) })
	op = Link(op...)
	if r := m.do(Command{Kind: CmdPrepare, Records: op, Digests: []Digest{op.Digest()}}); r.State != Prepared {
		t.Fatalf("got %+v, want prepared", r)
	}
	if ids := m.PreparedOn(shard.Fees); len(ids) != 1 {
		t.Errorf("prepared on @fees: %v", ids)
	}
	if r := m.do(Command{Kind: CmdChange, Changes: []Change{Settings{Account: a, State: AccountClosed}.Change()}}); r.Reason != ReasonNotEmpty {
		t.Errorf("closing an account with a prepared transfer: %+v", r)
	}
}
