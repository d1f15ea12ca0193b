package ledger

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// A refused payment must not create a company account in its currency. Otherwise any caller that
// may pay could create one for every possible currency code.
func TestRefusedPaymentLeavesNoAccount(t *testing.T) {
	m := open(1, 20)
	before := m.accounts.Len()
	xyz, _ := shard.ParseCurrency("XYZ")
	pay := func(id uint64, from shard.Account, c shard.Currency) Result {
		fee := edit(transfer{id: id, from: from, to: shard.Fees, amount: 1}.record(), func(t *Transfer) { t.Currency = c })
		return m.do(Command{Kind: CmdTransfer, Records: []Record{fee}})
	}

	// A payment in a currency other than the payer's creates no account.
	r := pay(1, 1, xyz)
	require.Equal(t, ReasonBadCurrency, r.Reason)
	require.Equal(t, Aborted, r.State)
	require.Equal(t, before, m.accounts.Len())

	// An invalid currency has no effect at all.
	r = pay(2, 1, 0xff000001)
	require.Equal(t, ReasonBadCurrency, r.Reason)
	require.Equal(t, ResultNoEffect, r.Code)

	// A payment that commits creates @world and @fees in its currency.
	r = pay(3, shard.World, xyz)
	require.Equal(t, Committed, r.State)
	require.Equal(t, before+2, m.accounts.Len())
}

// The limit survives a checkpoint, and releasing a hold makes room for exactly one more.
func TestHoldsPerAccountAreLimited(t *testing.T) {
	m := open(1, 1<<40)
	hold := func(id uint64) Result {
		return m.do(Command{Kind: CmdTransfer, Records: []Record{Transfer{ID: testID(id), Debit: 1, Credit: 2, Amount: Units(1), UserData: MaxHoldEnd, Kind: KindHold}.Record()}})
	}
	for id := range uint64(MaxHolds) {
		require.Equal(t, Committed, hold(id+1).State, "hold %d", id)
	}
	r := hold(MaxHolds + 1)
	require.Equal(t, ReasonFull, r.Reason)
	require.Equal(t, shard.Account(1), r.Account)
	m.State = viaCheckpoint(t, m.State)
	m.do(Command{Kind: CmdTransfer, Records: []Record{Transfer{ID: testID(7), Debit: 1, Kind: KindRelease}.Record()}})
	require.Equal(t, Committed, hold(MaxHolds+2).State, "after one has ended")
	require.Equal(t, ReasonFull, hold(MaxHolds+3).Reason, "one more again")
}

// PreparedOn must find a company account's prepared transfers in any currency, so that a statement
// of @fees can settle them first.
func TestPreparedOnBankAccount(t *testing.T) {
	m := open(1, 20)
	eur, _ := shard.ParseCurrency("EUR")

	// Open a euro account with a name that belongs to C1.
	name := "a"
	for home := shard.ID(0); home != 1; name += "a" {
		home, _ = testMap().Shard(shard.InSeries(shard.SeriesOf(name+"a"), 1))
	}
	a := m.do(Command{Kind: CmdChange, Changes: []Change{Opening{Name: name, Currency: eur, CreditLine: Units(9)}.Change()}}).Account

	// It pays @fees in euros, as part of a transfer with C2.
	op := parts(1, []sides{{from: a, to: shard.Fees}, {from: shard.Exchange, to: 11}})
	op[0] = edit(op[0], func(t *Transfer) { t.Currency, t.Amount = eur, Units(3) })
	op = Link(op...)
	require.Equal(t, Prepared, m.do(Command{Kind: CmdPrepare, Records: op, Digests: []Digest{op.Digest()}}).State)
	require.Len(t, m.PreparedOn(shard.Fees), 1, "prepared on @fees")
	r := m.do(Command{Kind: CmdChange, Changes: []Change{Settings{Account: a, State: AccountClosed}.Change()}})
	require.Equal(t, ReasonNotEmpty, r.Reason, "closing an account with a prepared transfer")
}
