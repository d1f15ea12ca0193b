package ledger

import (
	"math/big"
	"slices"
	"testing"

	"raftbank/internal/core/shard"
)

func TestGenesis(t *testing.T) {
	s := New(2)
	if s.Genesis() != nil || s.Hash() != 0 {
		t.Errorf("before genesis: %+v, hash %x", s.Genesis(), s.Hash())
	}
	cross := testRecord(1, 1, 11, 1)
	if _, no := s.Route(Operation{cross}); no == ReasonNone {
		t.Error("participants before genesis")
	}
	m := &machine{State: s, next: 1}
	// Commands before GENESIS have no effect.
	r := testRecord(1, 11, 12, 1)
	x := testRecord(2, 11, 1, 1)
	for i, got := range []Result{
		m.transfer(r), m.prepare(x), m.poison(x, ReasonTimedOut), m.cancel(x.ID()),
		m.finish(x, false, ShardFact{Shard: 1, Fact: FactAborted}),
		m.do(Command{Kind: CmdGenesis, Genesis: testGenesis(1, 10)}), // GENESIS of another shard
	} {
		if got != (Result{Code: ResultNoEffect}) {
			t.Errorf("command %d before genesis: %+v", i, got)
		}
	}
	if s.RowCount() != 0 {
		t.Errorf("%d rows before genesis", s.RowCount())
	}
	g := testGenesis(2, 10)
	if got := m.do(Command{Kind: CmdGenesis, Genesis: g}); got.Code != ResultState || got.State != Committed || got.Index != 7 {
		t.Errorf("genesis: %+v, want committed at index 7", got)
	}
	if got := m.do(Command{Kind: CmdGenesis, Genesis: testGenesis(2, 99)}); got.Code != ResultNoEffect {
		t.Errorf("second genesis: %+v", got)
	}
	g.Members[0] = 0 // the state has its own copy
	if got := s.Genesis(); got.OpeningBalance != 10 || got.Members[0] != 1<<32 || !got.Map.Equal(testMap()) {
		t.Errorf("genesis %+v, want the original opening balance, members and map", got)
	}
	wantAccount(t, s, 11, 10, 10, 0, 0)
	wantAccount(t, s, 20, 10, 10, 0, 0)
	if a, ok := s.Account(shard.World); !ok || a.Balance().Int64() != -100 || a.Spendable() != MaxAmount {
		t.Errorf("@world: %+v, want a balance of -100 and no spending limit", a)
	}
	for _, a := range []shard.Account{0, 10, 21, shard.Fees, shard.InSeries(1, 1), ^shard.Account(0)} {
		if _, ok := s.Account(a); ok {
			t.Errorf("account %d exists", a)
		}
	}
	if s.Total().Int64() != 100 || s.Negative() != 0 {
		t.Errorf("total %s, %d negative", s.Total(), s.Negative())
	}
	row := s.Rows(0, 10)
	if len(row) != 1 || row[0].Kind != RowGenesis || TransferOf(&row[0].Record).Debit != shard.World || TransferOf(&row[0].Record).Amount != Units(100) {
		t.Errorf("rows %+v, want one genesis row that debits 100 from @world", row)
	}
}

func TestCreditsCannotOverflow(t *testing.T) {
	m := open(1, 0)
	m.accounts.Edit(0).CreditsPosted, _ = MaxAmount.Sub(MaxMoved) // after 2^31 payments of the largest amount
	big := edit(testRecord(1, 11, 1, 1), func(t *Transfer) { t.Amount = MaxMoved })
	m.prepare(big)
	m.finish(big, true, ShardFact{Shard: 2, Fact: FactYes})
	a, _ := m.Account(1)
	if a.Spendable() != MaxAmount || a.Balance().Cmp(MaxAmount.Big()) != 0 {
		t.Errorf("account 1: %+v, want MaxAmount as its balance and spendable amount", a)
	}
	if got := m.prepare(testRecord(2, 11, 1, 1)); got.Reason != ReasonOverflow || got.Account != 1 {
		t.Errorf("a unit more: %+v", got)
	}
	// The limit applies to the sum of all credits, so paying money out does not make room.
	back := edit(testRecord(3, 1, 2, 1), func(t *Transfer) { t.Amount = MaxMoved })
	if got := m.transfer(back); got.State != Committed {
		t.Errorf("the largest amount on: %+v", got)
	}
	again := testRecord(4, 2, 1, 1)
	if got := m.transfer(again); got.Reason != ReasonOverflow || got.Account != 1 {
		t.Errorf("back: %+v, want ReasonOverflow for account 1", got)
	}
	if m.Total().Cmp(MaxAmount.Big()) != 0 {
		t.Errorf("total %s, want MaxAmount", m.Total())
	}
}

// The sum of an account's debits is limited to MaxAmount, like that of its credits.
func TestDebitOverflow(t *testing.T) {
	m := open(1, 10)
	m.accounts.Edit(0).DebitsPosted = MaxAmount
	m.accounts.Edit(0).CreditsPosted = MaxAmount
	m.accounts.Edit(0).CreditLine = Units(5)
	if got := m.transfer(testRecord(1, 1, 2, 6)); got.Reason != ReasonInsufficientFunds || got.Available != Units(5) {
		t.Errorf("over the credit line: %+v", got)
	}
	if got := m.transfer(testRecord(2, 1, 2, 5)); got.Reason != ReasonOverflow || got.Account != 1 {
		t.Errorf("within the credit line: %+v", got)
	}
}

func TestCreditLineAndClosed(t *testing.T) {
	m := open(1, 10)
	m.accounts.Edit(0).CreditLine = Units(5)
	m.accounts.CheckFloor(0)
	if got := m.transfer(testRecord(1, 1, 2, 15)); got.State != Committed {
		t.Errorf("to the floor: %+v", got)
	}
	wantAccount(t, m.State, 1, -5, 0, 0, 0)
	if m.Negative() != 0 {
		t.Error("an account at its floor counts as negative")
	}
	m.accounts.Edit(2).State = AccountClosed
	m.accounts.CheckFloor(2)
	for id, accounts := range map[uint64][2]shard.Account{2: {3, 2}, 3: {2, 3}} {
		if got := m.transfer(testRecord(id, accounts[0], accounts[1], 1)); got.Reason != ReasonAccountClosed || got.Account != 3 {
			t.Errorf("closed: %+v, want ReasonAccountClosed for account 3", got)
		}
	}
	if got := m.prepare(testRecord(4, 11, 3, 1)); got.Reason != ReasonAccountClosed || got.State != Aborted {
		t.Errorf("closed, prepare: %+v", got)
	}
	if got := m.transfer(edit(testRecord(5, 4, 2, 1), func(t *Transfer) { t.Currency = 'X' })); got.Reason != ReasonBadCurrency || got.Account != 4 {
		t.Errorf("currency: %+v, want ReasonBadCurrency for account 4", got)
	}
	back := viaCheckpoint(t, m.State)
	if a, _ := back.Account(3); a.State != AccountClosed || back.Hash() != m.Hash() {
		t.Errorf("decoded %+v, want a closed account and an unchanged state hash", a)
	}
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
	}{{2, 1, 4, Committed, true}, {1, 2, 1, Aborted, true}, {2, 1, 2, Committed, false}, {1, 2, 1, Committed, false}} {
		if got := m.transfer(testRecord(uint64(id)+1, step.from, step.to, step.amount)); got.State != step.state || a.Lowered != step.lowered {
			t.Errorf("%d from %d to %d: %v, lowered %v; want %v", step.amount, step.from, step.to, got.State, a.Lowered, step)
		}
	}
}

func TestHashDependsOnlyOnTheAccounts(t *testing.T) {
	a, b := open(1, 10), open(1, 10)
	// The same transfers in a different order give equal accounts, but different histories.
	a.transfer(testRecord(1, 1, 2, 3))
	a.transfer(testRecord(2, 3, 4, 3))
	b.transfer(testRecord(2, 3, 4, 3))
	b.transfer(testRecord(1, 1, 2, 3))
	if a.Hash() != b.Hash() {
		t.Error("equal accounts, other hash")
	}
	a.transfer(testRecord(3, 2, 1, 3))
	if a.Hash() == b.Hash() {
		t.Error("other accounts, equal hash")
	}
}

func TestRowsAndLookups(t *testing.T) {
	m := open(1, 10)
	x := testRecord(5, 1, 11, 2)
	m.prepare(x)
	m.transfer(testRecord(6, 1, 2, 1))
	m.finish(x, true, ShardFact{Shard: 2, Fact: FactYes})
	rows := m.RowsOf(x.ID())
	if len(rows) != 2 || rows[0].Kind != RowPrepare || rows[1].Kind != RowCommit || rows[1].Position != 3 || rows[1].TimeNs != 4 {
		t.Errorf("rows of 5: %+v", rows)
	}
	if got := m.RowsOf(testID(9)); got != nil {
		t.Errorf("rows of an unknown id: %+v", got)
	}
	if got := m.Rows(2, 1); len(got) != 1 || got[0].Record.ID() != testID(6) {
		t.Errorf("rows 2 to 2: %+v", got)
	}
	if len(m.Rows(4, 10)) != 0 || len(m.Rows(1<<60, 1)) != 0 || len(m.Rows(0, 0)) != 0 || len(m.Rows(0, 1<<40)) != 4 {
		t.Error("rows out of range")
	}
	o, ok := m.Lookup(x.ID())
	if !ok || o.Record != x || o.Digest != DigestOf(x) || o.Index != 4 || o.VotePos != 1 || o.FinalPos != 3 {
		t.Errorf("outcome %+v, want the sent record at index 4, voted in row 1 and finished in row 3", o)
	}
	for want, r := range map[string]Record{
		"[C1]":    testRecord(1, 1, 2, 1),
		"[C1 C3]": testRecord(1, 21, 1, 1),
	} {
		if route, no := m.Route(Operation{r}); no != ReasonNone || text(route.Shards()) != want {
			t.Errorf("participants %v (%s), want %s", route.Shards(), no, want)
		}
	}
	r := testRecord(1, 1, 99, 1)
	if route, no := m.Route(Operation{r}); no != ReasonNoAccount || text(route.Shards()) != "[C1]" {
		t.Errorf("participants with an unknown account: %v (%s)", route.Shards(), no)
	}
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
	r := testRecord(1, 1, 2, 1)
	s.Apply(2, 1, &Entry{TimeNs: 50, Commands: []Command{{Kind: CmdTransfer, Records: []Record{r}}}})
	if got := s.RowsOf(r.ID()); got[0].TimeNs != 100 {
		t.Errorf("time %d, want 100", got[0].TimeNs)
	}
}

func TestApplyOutOfOrderPanics(t *testing.T) {
	for _, at := range [][2]uint64{{5, 1}, {3, 1}, {6, 0}, {7, 1}} {
		s := New(1)
		s.Skip(5, 1)
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("index %d term %d after 5, 1 is applied", at[0], at[1])
				}
			}()
			s.Skip(at[0], at[1])
		}()
	}
}

func TestOverdrawnAccountPanics(t *testing.T) {
	m := open(1, 10)
	defer func() {
		if recover() == nil {
			t.Error("an overdrawn account goes unnoticed")
		}
	}()
	m.accounts.Edit(0).DebitsPosted = Units(11)
	m.accounts.CheckFloor(0)
}

// TestPreparedSetInAnyOrder removes transfers from the middle and the ends of the shard's list of
// prepared transfers, and of the accounts' lists.
func TestPreparedSetInAnyOrder(t *testing.T) {
	m := open(1, 1000)
	var want []TransferID
	step := func(id uint64) {
		r := testRecord(id, shard.Account(id%2+1), 11, 1)
		if i := slices.Index(want, r.ID()); i >= 0 {
			m.finish(r, id%3 == 0, ShardFact{Shard: 2, Fact: FactYes}, ShardFact{Shard: 2, Fact: FactAborted})
			want = slices.Delete(want, i, i+1)
		} else if m.prepare(r).State == Prepared {
			want = append(want, r.ID())
		}
		var first, second []TransferID
		for _, id := range want {
			if id[15]%2 == 0 {
				first = append(first, id)
			} else {
				second = append(second, id)
			}
		}
		if !slices.Equal(m.Prepared(), want) || !slices.Equal(m.PreparedOn(1), first) || !slices.Equal(m.PreparedOn(2), second) {
			t.Fatalf("prepared %v, want %v", m.Prepared(), want)
		}
	}
	for i := range uint64(200) {
		step(i*37%53 + 1)
	}
	if m.Total().Cmp(big.NewInt(10000)) > 0 {
		t.Errorf("total %s, want at most 10000", m.Total())
	}
}

// A page of a closing reads at most MaxClosingRows rows, so it may end within an account's history.
func TestClosingIsBounded(t *testing.T) {
	m := open(1, 20)
	m.do(Command{Kind: CmdAllocate, Numbers: []uint32{0}})
	m.do(Command{Kind: CmdBarrier, Numbers: []uint32{1}})
	m.do(Command{Kind: CmdRelease, Numbers: []uint32{1}})
	for id := uint64(1); m.RowCount() <= MaxClosingRows+1; {
		records := make([]Record, 4096)
		for i := range records {
			records[i] = testRecord(id, 9+shard.Account(id%2), 10-shard.Account(id%2), 1)
			id++
		}
		m.do(Command{Kind: CmdTransfer, Records: records})
	}
	list, next, ok := m.Closing(1, ClosingPlace{}, 30)
	if !ok || len(list) != 8 || next == nil || next.Slot != 8 || next.Rest == nil {
		t.Fatalf("%d accounts, next %+v, %v", len(list), next, ok)
	}
	forged := *next.Rest
	forged.Sums = Sums{}
	if _, _, ok := m.Closing(1, ClosingPlace{Slot: 8, Rest: &forged}, 30); ok {
		t.Error("accepted a cursor with forged sums")
	}
	for pages := 0; next != nil; pages++ {
		var more []Named
		if more, next, ok = m.Closing(1, *next, 30); !ok || pages > 3 {
			t.Fatalf("page %d: %v", pages, ok)
		}
		list = append(list, more...)
	}
	if len(list) != 11 { // ten customers and @world
		t.Fatalf("%d accounts, want 11", len(list))
	}
	for _, a := range list[:10] {
		if a.Balance().Cmp(list[0].Balance()) != 0 {
			t.Errorf("account %d had %s, want %s", a.Number, a.Balance(), list[0].Balance())
		}
	}
}
