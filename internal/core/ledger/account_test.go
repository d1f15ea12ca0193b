package ledger

import (
	"math/big"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

func TestGenesis(t *testing.T) {
	// A new state has no accounts, and cannot route a transfer.
	s := New(2)
	require.Nil(t, s.Genesis())
	require.Zero(t, s.Hash())
	cross := transfer{id: 1, from: 1, to: 11, amount: 1}.record()
	_, no := s.Route(Operation{cross})
	require.NotEqual(t, ReasonNone, no, "participants before genesis")
	m := &machine{State: s, next: 1}

	// Commands before GENESIS have no effect.
	r := transfer{id: 1, from: 11, to: 12, amount: 1}.record()
	x := transfer{id: 2, from: 11, to: 1, amount: 1}.record()
	for i, got := range []Result{
		m.transfer(r), m.prepare(x), m.poison(x, ReasonTimedOut), m.cancel(x.ID()),
		m.finish(x, false, ShardFact{Shard: 1, Fact: FactAborted}),
		m.do(Command{Kind: CmdGenesis, Genesis: testGenesis(1, 10)}), // GENESIS of another shard
	} {
		require.Equal(t, Result{Code: ResultNoEffect}, got, "command %d", i)
	}
	require.Zero(t, s.RowCount())

	// The shard's own GENESIS commits as entry 7. A second one has no effect.
	g := testGenesis(2, 10)
	got := m.do(Command{Kind: CmdGenesis, Genesis: g})
	require.Equal(t, ResultState, got.Code)
	require.Equal(t, Committed, got.State)
	require.Equal(t, uint64(7), got.Index)
	require.Equal(t, ResultNoEffect, m.do(Command{Kind: CmdGenesis, Genesis: testGenesis(2, 99)}).Code, "second genesis")
	g.Members[0] = 0 // the state has its own copy
	kept := s.Genesis()
	require.Equal(t, uint64(10), kept.OpeningBalance)
	require.Equal(t, uint64(1<<32), kept.Members[0])
	require.True(t, kept.Map.Equal(testMap()))

	// The accounts 11 to 20 have 10 each, paid by @world, which has no limit. No others exist.
	wantAccount(t, s, 11, amounts{balance: 10, spendable: 10})
	wantAccount(t, s, 20, amounts{balance: 10, spendable: 10})
	a, ok := s.Account(shard.World)
	require.True(t, ok)
	require.Equal(t, int64(-100), a.Balance().Int64())
	require.Equal(t, MaxAmount, a.Spendable())
	for _, a := range []shard.Account{0, 10, 21, shard.Fees, shard.InSeries(1, 1), ^shard.Account(0)} {
		_, ok := s.Account(a)
		require.False(t, ok, "account %d exists", a)
	}
	require.Equal(t, int64(100), s.Total().Int64())
	require.Zero(t, s.Negative())

	// The history has one row, for that payment.
	row := s.Rows(0, 10)
	require.Len(t, row, 1)
	require.Equal(t, RowGenesis, row[0].Kind)
	require.Equal(t, shard.World, TransferOf(&row[0].Record).Debit)
	require.Equal(t, Units(100), TransferOf(&row[0].Record).Amount)
}

func TestCreditsCannotOverflow(t *testing.T) {
	m := open(1, 0)
	m.accounts.Edit(0).CreditsPosted, _ = MaxAmount.Sub(MaxMoved) // after 2^31 payments of the largest amount

	// One more such payment takes the account's credits to MaxAmount.
	big := edit(transfer{id: 1, from: 11, to: 1, amount: 1}.record(), func(t *Transfer) { t.Amount = MaxMoved })
	m.prepare(big)
	m.finish(big, true, ShardFact{Shard: 2, Fact: FactYes})
	a, _ := m.Account(1)
	require.Equal(t, MaxAmount, a.Spendable())
	wantBig(t, MaxAmount.Big(), a.Balance())

	// A further unit is refused.
	got := m.prepare(transfer{id: 2, from: 11, to: 1, amount: 1}.record())
	require.Equal(t, ReasonOverflow, got.Reason)
	require.Equal(t, shard.Account(1), got.Account)

	// The limit applies to the sum of all credits, so paying money out does not make room.
	back := edit(transfer{id: 3, from: 1, to: 2, amount: 1}.record(), func(t *Transfer) { t.Amount = MaxMoved })
	require.Equal(t, Committed, m.transfer(back).State)
	again := transfer{id: 4, from: 2, to: 1, amount: 1}.record()
	got = m.transfer(again)
	require.Equal(t, ReasonOverflow, got.Reason)
	require.Equal(t, shard.Account(1), got.Account)
	wantBig(t, MaxAmount.Big(), m.Total())
}

// The sum of an account's debits is limited to MaxAmount, like that of its credits.
func TestDebitOverflow(t *testing.T) {
	m := open(1, 10)
	m.accounts.Edit(0).DebitsPosted = MaxAmount
	m.accounts.Edit(0).CreditsPosted = MaxAmount
	m.accounts.Edit(0).CreditLine = Units(5)

	// Beyond the credit line, the payer lacks funds.
	got := m.transfer(transfer{id: 1, from: 1, to: 2, amount: 6}.record())
	require.Equal(t, ReasonInsufficientFunds, got.Reason)
	require.Equal(t, Units(5), got.Available)

	// Within it, the debits would overflow.
	got = m.transfer(transfer{id: 2, from: 1, to: 2, amount: 5}.record())
	require.Equal(t, ReasonOverflow, got.Reason)
	require.Equal(t, shard.Account(1), got.Account)
}

func TestCreditLineAndClosed(t *testing.T) {
	m := open(1, 10)

	// Account 1 can use all of its credit line.
	m.accounts.Edit(0).CreditLine = Units(5)
	m.accounts.CheckFloor(0)
	require.Equal(t, Committed, m.transfer(transfer{id: 1, from: 1, to: 2, amount: 15}.record()).State, "to the floor")
	wantAccount(t, m.State, 1, amounts{balance: -5, spendable: 0})
	require.Zero(t, m.Negative(), "an account at its floor counts as negative")

	// Account 3 is closed, so it can neither pay nor be paid.
	m.accounts.Edit(2).State = AccountClosed
	m.accounts.CheckFloor(2)
	for id, accounts := range map[uint64][2]shard.Account{2: {3, 2}, 3: {2, 3}} {
		got := m.transfer(transfer{id: id, from: accounts[0], to: accounts[1], amount: 1}.record())
		require.Equal(t, ReasonAccountClosed, got.Reason, "from %d to %d", accounts[0], accounts[1])
		require.Equal(t, shard.Account(3), got.Account, "from %d to %d", accounts[0], accounts[1])
	}
	got := m.prepare(transfer{id: 4, from: 11, to: 3, amount: 1}.record())
	require.Equal(t, ReasonAccountClosed, got.Reason)
	require.Equal(t, Aborted, got.State)

	// A transfer in another currency is refused too.
	got = m.transfer(edit(transfer{id: 5, from: 4, to: 2, amount: 1}.record(), func(t *Transfer) { t.Currency = 'X' }))
	require.Equal(t, ReasonBadCurrency, got.Reason)
	require.Equal(t, shard.Account(4), got.Account)

	// A checkpoint keeps these settings.
	back := viaCheckpoint(t, m.State)
	a, _ := back.Account(3)
	require.Equal(t, AccountClosed, a.State)
	require.Equal(t, m.Hash(), back.Hash())
}

// The account's credit line was lowered below what it has drawn. It can pay again once it has
// received enough, which also clears Account.Lowered.
func TestAccountBelowALoweredCreditLineCannotPay(t *testing.T) {
	m := open(1, 10)
	a := m.accounts.Edit(0)
	a.DebitsPosted, a.Lowered = Units(15), true // a balance of -5
	m.accounts.CheckFloor(0)
	for id, step := range []struct {
		from, to shard.Account
		amount   uint64
		state    TransferState
		lowered  bool
	}{
		{from: 2, to: 1, amount: 4, state: Committed, lowered: true},
		{from: 1, to: 2, amount: 1, state: Aborted, lowered: true},
		{from: 2, to: 1, amount: 2, state: Committed, lowered: false},
		{from: 1, to: 2, amount: 1, state: Committed, lowered: false},
	} {
		got := m.transfer(transfer{id: uint64(id) + 1, from: step.from, to: step.to, amount: step.amount}.record())
		require.Equal(t, step.state, got.State, "%d from %d to %d", step.amount, step.from, step.to)
		require.Equal(t, step.lowered, a.Lowered, "%d from %d to %d", step.amount, step.from, step.to)
	}
}

func TestHashDependsOnlyOnTheAccounts(t *testing.T) {
	a, b := open(1, 10), open(1, 10)

	// The same transfers in a different order give equal accounts, but different histories.
	a.transfer(transfer{id: 1, from: 1, to: 2, amount: 3}.record())
	a.transfer(transfer{id: 2, from: 3, to: 4, amount: 3}.record())
	b.transfer(transfer{id: 2, from: 3, to: 4, amount: 3}.record())
	b.transfer(transfer{id: 1, from: 1, to: 2, amount: 3}.record())
	require.Equal(t, b.Hash(), a.Hash(), "equal accounts, other hash")
	a.transfer(transfer{id: 3, from: 2, to: 1, amount: 3}.record())
	require.NotEqual(t, b.Hash(), a.Hash(), "other accounts, equal hash")
}

func TestRowsAndLookups(t *testing.T) {
	m := open(1, 10)
	x := transfer{id: 5, from: 1, to: 11, amount: 2}.record()
	m.prepare(x)
	m.transfer(transfer{id: 6, from: 1, to: 2, amount: 1}.record())
	m.finish(x, true, ShardFact{Shard: 2, Fact: FactYes})

	// The cross-shard transfer has a row for its vote, and one for its commit.
	rows := m.RowsOf(x.ID())
	require.Len(t, rows, 2)
	require.Equal(t, RowPrepare, rows[0].Kind)
	require.Equal(t, RowCommit, rows[1].Kind)
	require.Equal(t, uint64(3), rows[1].Position)
	require.Equal(t, int64(4), rows[1].TimeNs)
	require.Nil(t, m.RowsOf(testID(9)), "rows of an unknown id")

	// Rows reads by position, and stops at the end of the history.
	got := m.Rows(2, 1)
	require.Len(t, got, 1)
	require.Equal(t, testID(6), got[0].Record.ID())
	require.Empty(t, m.Rows(4, 10))
	require.Empty(t, m.Rows(1<<60, 1))
	require.Empty(t, m.Rows(0, 0))
	require.Len(t, m.Rows(0, 1<<40), 4)

	// Lookup returns the record, and the positions of both rows.
	o, ok := m.Lookup(x.ID())
	require.True(t, ok)
	require.Equal(t, x, o.Record)
	require.Equal(t, DigestOf(x), o.Digest)
	require.Equal(t, uint64(4), o.Index)
	require.Equal(t, uint64(1), o.VotePos)
	require.Equal(t, uint64(3), o.FinalPos)

	// Route lists the participants in order, also if an account is unknown.
	for want, r := range map[string]Record{
		"[C1]":    transfer{id: 1, from: 1, to: 2, amount: 1}.record(),
		"[C1 C3]": transfer{id: 1, from: 21, to: 1, amount: 1}.record(),
	} {
		route, no := m.Route(Operation{r})
		require.Equal(t, ReasonNone, no, want)
		require.Equal(t, want, text(route.Shards()))
	}
	r := transfer{id: 1, from: 1, to: 99, amount: 1}.record()
	route, no := m.Route(Operation{r})
	require.Equal(t, ReasonNoAccount, no)
	require.Equal(t, "[C1]", text(route.Shards()))
}

func text(ids []shard.ID) string {
	s := "["
	for i, id := range ids {
		if i > 0 {
			s += " "
		}
		s += id.String()
	}
	return s + "]"
}

// A row's time is never before that of the previous row, even if the leader's clock is behind.
func TestTimesNeverDecrease(t *testing.T) {
	s := New(1)
	s.Apply(1, 1, &Entry{TimeNs: 100, Commands: []Command{{Kind: CmdGenesis, Genesis: testGenesis(1, 10)}}})
	r := transfer{id: 1, from: 1, to: 2, amount: 1}.record()
	s.Apply(2, 1, &Entry{TimeNs: 50, Commands: []Command{{Kind: CmdTransfer, Records: []Record{r}}}})
	require.Equal(t, int64(100), s.RowsOf(r.ID())[0].TimeNs)
}

func TestApplyOutOfOrderPanics(t *testing.T) {
	for _, next := range []EntryID{{Index: 5, Term: 1}, {Index: 3, Term: 1}, {Index: 6, Term: 0}, {Index: 7, Term: 1}} {
		s := New(1)
		s.Skip(5, 1)
		require.Panics(t, func() { s.Skip(next.Index, next.Term) }, "%+v after index 5 of term 1", next)
	}
}

func TestOverdrawnAccountPanics(t *testing.T) {
	m := open(1, 10)
	m.accounts.Edit(0).DebitsPosted = Units(11)
	require.Panics(t, func() { m.accounts.CheckFloor(0) })
}

// TestPreparedSetInAnyOrder removes transfers from the middle and the ends of the shard's list of
// prepared transfers, and of the accounts' lists.
func TestPreparedSetInAnyOrder(t *testing.T) {
	m := open(1, 1000)
	var want []TransferID

	// step finishes a transfer if it is prepared, and otherwise tries to prepare it.
	step := func(id uint64) {
		r := transfer{id: id, from: shard.Account(id%2 + 1), to: 11, amount: 1}.record()
		if i := slices.Index(want, r.ID()); i >= 0 {
			m.finish(r, id%3 == 0, ShardFact{Shard: 2, Fact: FactYes}, ShardFact{Shard: 2, Fact: FactAborted})
			want = slices.Delete(want, i, i+1)
		} else if m.prepare(r).State == Prepared {
			want = append(want, r.ID())
		}

		// Account 1 pays the even ids, and account 2 the odd ones.
		var first, second []TransferID
		for _, id := range want {
			if id[15]%2 == 0 {
				first = append(first, id)
			} else {
				second = append(second, id)
			}
		}
		wantList(t, want, m.Prepared())
		wantList(t, first, m.PreparedOn(1))
		wantList(t, second, m.PreparedOn(2))
	}
	for i := range uint64(200) {
		step(i*37%53 + 1)
	}
	require.LessOrEqual(t, m.Total().Cmp(big.NewInt(10000)), 0, "the total is %s", m.Total())
}

// A page of a closing reads at most MaxClosingRows rows, so it may end within an account's history.
func TestClosingIsBounded(t *testing.T) {
	m := open(1, 20)
	m.do(Command{Kind: CmdAllocate, Numbers: []uint32{0}})
	m.do(Command{Kind: CmdBarrier, Numbers: []uint32{1}})
	m.do(Command{Kind: CmdRelease, Numbers: []uint32{1}})

	// After the cut, accounts 9 and 10 pay each other more often than a page may read.
	for id := uint64(1); m.RowCount() <= MaxClosingRows+1; {
		records := make([]Record, 4096)
		for i := range records {
			records[i] = transfer{id: id, from: 9 + shard.Account(id%2), to: 10 - shard.Account(id%2), amount: 1}.record()
			id++
		}
		m.do(Command{Kind: CmdTransfer, Records: records})
	}

	// The first page ends within account 9.
	list, next, ok := m.Closing(1, ClosingPlace{}, 30)
	require.True(t, ok)
	require.Len(t, list, 8)
	require.NotNil(t, next)
	require.Equal(t, 8, next.Slot)
	require.NotNil(t, next.Rest)

	// Its cursor is refused if the sums in it are changed.
	forged := *next.Rest
	forged.Sums = Sums{}
	_, _, ok = m.Closing(1, ClosingPlace{Slot: 8, Rest: &forged}, 30)
	require.False(t, ok, "accepted a cursor with forged sums")

	// A few more pages give the rest. At the cut, all customers had the same balance.
	for pages := 0; next != nil; pages++ {
		var more []Named
		more, next, ok = m.Closing(1, *next, 30)
		require.True(t, ok, "page %d", pages)
		require.LessOrEqual(t, pages, 3, "page %d", pages)
		list = append(list, more...)
	}
	require.Len(t, list, 11) // ten customers and @world
	for _, a := range list[:10] {
		wantBig(t, list[0].Balance(), a.Balance(), "account %d", a.Number)
	}
}
