package ledger

import (
	"bytes"
	"slices"
	"testing"
	"unsafe"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
)

func capAt(n uint64) Cap { return Cap{Max: Units(n), Set: true} }

// cappedShard returns the first shard with 100 in each account, and a cap on account 2.
func cappedShard(limit uint64) *machine {
	m := open(1, 100)
	m.do(changeCommand(RaiseLevel(Level)))
	m.setCap(2, capAt(limit))
	return m
}

func (m *machine) setCap(a shard.Account, limit Cap) Result {
	now, _ := m.Account(a)
	return m.do(changeCommand(Settings{Account: a, Version: now.Version, SetsCap: true, Cap: limit}.Change()))
}

func TestCapRefusesNetCreditsAboveIt(t *testing.T) {
	pay := func(from, to shard.Account, n uint64) Record { return testRecord(1, from, to, n) }
	all := edit(pay(1, 2, 0), func(t *Transfer) { t.All = true })
	for name, c := range map[string]struct {
		limit uint64
		op    Operation
		want  Reason
	}{
		"up to the cap":        {110, Link(pay(1, 2, 10)), ReasonNone},
		"one more":             {110, Link(pay(1, 2, 11)), ReasonMaxBalance},
		"from another shard":   {110, Link(pay(11, 2, 11)), ReasonMaxBalance},
		"a deposit":            {110, Link(pay(shard.World, 2, 11)), ReasonMaxBalance},
		"two parts":            {110, Link(pay(1, 2, 6), pay(3, 2, 5)), ReasonMaxBalance},
		"less a fee":           {110, Link(pay(1, 2, 11), pay(2, shard.Fees, 1)), ReasonNone},
		"without funds":        {110, Link(pay(1, 2, 101)), ReasonInsufficientFunds},
		"with overdraw":        {110, Link(withTerms(pay(1, 2, 101), Terms{Overdraw: true})), ReasonMaxBalance},
		"forced":               {110, Link(withTerms(pay(1, 2, 11), Terms{Force: true})), ReasonNone},
		"everything":           {199, Link(all), ReasonMaxBalance},
		"everything that fits": {200, Link(all), ReasonNone},
		"a credit when above":  {0, Link(pay(1, 2, 1)), ReasonMaxBalance},
		"a debit when above":   {0, Link(pay(2, 1, 1)), ReasonNone},
		"passing through":      {0, Link(pay(1, 2, 5), pay(2, 3, 5)), ReasonNone},
	} {
		m := cappedShard(c.limit)
		got := m.send(c.op, 0)
		if got.Code != ResultState || got.Reason != c.want {
			t.Errorf("%s: %+v, want %s", name, got, c.want)
		}
		if c.want == ReasonMaxBalance && (got.Account != 2 || !got.Available.IsZero()) {
			t.Errorf("%s: the refusal must name the payee and no figure: %+v", name, got)
		}
		m.wantReplayable(t)
	}
}

func TestCapExemptsRefunds(t *testing.T) {
	m, purchase := cappedShard(100), Link(testRecord(1, 2, 3, 10))
	m.wantCommitted(t, purchase)
	m.wantCommitted(t, Link(testRecord(2, 1, 2, 10)))
	m.wantCommitted(t, mustRefund(t, 3, purchase, 10))
	wantAccount(t, m.State, 2, 110, 110, 0, 0)
	m.wantReplayable(t)
}

func TestCapAppliesToCapturesAndNotToHolds(t *testing.T) {
	m := cappedShard(101)
	wantOutcome(t, m.transfer(m.holdTwo(t, 1, 2)), ResultState, Aborted, ReasonMaxBalance)
	m.setCap(1, capAt(100))
	wantOutcome(t, m.transfer(testRecord(2, 3, 1, 1)), ResultState, Aborted, ReasonMaxBalance) // held money counts
	capture := m.holdTwo(t, 3, 4)
	cashback := Transfer{ID: capture.ID(), Debit: 4, Credit: 1, Amount: Units(1)}.Record()
	m.wantCommitted(t, Link(capture, cashback))
}

func TestCapWaitsForPreparedTransfers(t *testing.T) {
	credit, debit := Link(testRecord(1, 11, 2, 100)), Link(testRecord(1, 2, 11, 100))
	topUp := Link(testRecord(2, 1, 2, 100))
	all := Link(edit(testRecord(2, 1, 2, 0), func(t *Transfer) { t.All = true }))
	for _, op := range []Operation{topUp, all} {
		for _, c := range []struct {
			limit    uint64
			prepared Operation
			frees    TransferState
		}{{250, credit, Aborted}, {150, debit, Committed}} {
			m := cappedShard(c.limit)
			wantOutcome(t, m.send(c.prepared, 0), ResultState, Prepared, ReasonNone)
			wantOutcome(t, m.send(op, 0), ResultDefer, None, ReasonMaxBalance)
			for _, end := range []TransferState{Committed, Aborted} {
				funds := m.FundsFor(op, 2)
				funds.Finish(c.prepared, end)
				if funds.Short() == (end == c.frees) {
					t.Errorf("cap %d, after the prepared transfer is %s: short %t", c.limit, end, funds.Short())
				}
			}
			wantOutcome(t, m.send(op, 2), ResultState, Aborted, ReasonMaxBalance)
		}
	}
}

func TestTransferOfEverythingWaitsForItsPayerBeforeTheCap(t *testing.T) {
	m := cappedShard(200)
	m.prepare(testRecord(1, 11, 1, 1))
	m.prepare(testRecord(2, 11, 2, 1))
	all := Link(edit(testRecord(3, 1, 2, 0), func(t *Transfer) { t.All = true }))
	wantOutcome(t, m.send(all, 0), ResultDefer, None, ReasonInsufficientFunds)
	wantOutcome(t, m.send(all, SettledOnce), ResultDefer, None, ReasonMaxBalance)
}

func TestOtherChangesKeepTheCap(t *testing.T) {
	m := cappedShard(7)
	for i, c := range []Change{
		Settings{Account: 2, Version: 1, CreditLine: Units(5)}.Change(),
		Settings{Account: 2, Version: 2, SetsMetadata: true, Metadata: "{}"}.Change(),
		Freeze{Account: 2, Version: 3, State: AccountFrozen}.Change(),
	} {
		if res := m.do(changeCommand(c)); res.Code != ResultChanged || m.CapOf(2) != capAt(7) {
			t.Errorf("change %d: %+v, cap %q", i, res, m.CapOf(2))
		}
	}
	m.setCap(2, Cap{})
	if c, _ := m.AccountChange(2, 5); c.Cap.Set || c.Before.Cap != capAt(7) || m.accounts.Caps() != 0 {
		t.Errorf("after the removal: %+v", c)
	}
	m.wantReplayable(t)
}

func TestCapChangeIsARetryOnlyWithTheSameCap(t *testing.T) {
	m := cappedShard(7)
	for limit, want := range map[Cap]ResultCode{capAt(7): ResultChanged, capAt(8): ResultConflict, {}: ResultConflict} {
		if res := m.do(changeCommand(Settings{Account: 2, SetsCap: true, Cap: limit}.Change())); res.Code != want {
			t.Errorf("cap %q: %s, want %s", limit, res.Code, want)
		}
	}
}

func TestMalformedCapChangesHaveNoEffect(t *testing.T) {
	m := cappedShard(7)
	valid := Settings{Account: 3, SetsCap: true, Cap: capAt(1)}.Change()
	unmarked := slices.Clone(valid)
	unmarked[CapSize] = 0
	changes := []Change{unmarked, valid.withCap(Cap{}), Revocation{Token: "t"}.Change().withCap(Cap{})}
	for n := 1; n < len(valid); n++ {
		changes = append(changes, valid[:n])
	}
	for _, c := range changes {
		m.PrereadChange(c)
		if res := m.do(changeCommand(c)); res.Code != ResultNoEffect {
			t.Errorf("%x: %+v, want ResultNoEffect", c, res)
		}
	}
}

func TestCapsAndFreezesNeedTheirLevel(t *testing.T) {
	m := open(1, 100)
	m.do(changeCommand(RaiseLevel(LevelNames)))
	for _, c := range []Change{Settings{Account: 2, SetsCap: true}.Change(), Freeze{Account: 2, State: AccountFrozen}.Change()} {
		if res := m.do(changeCommand(c)); res.Code != ResultNoEffect || c.Level() != LevelCorrections {
			t.Errorf("kind %d has level %d: %+v", c.Kind(), c.Level(), res)
		}
	}
}

func TestCapIsHashed(t *testing.T) {
	seen := map[uint64]bool{}
	for _, limit := range []Cap{{}, capAt(0), capAt(1), {Max: Amount{Hi: 1}, Set: true}} {
		m := cappedShard(7)
		m.setCap(2, limit)
		if seen[m.accounts.Hash()] {
			t.Errorf("the cap %q has the hash of another", limit)
		}
		seen[m.accounts.Hash()] = true
	}
}

func TestCapsSurviveSplitsCheckpointsAndReplays(t *testing.T) {
	w := newWorld(t)
	w.everywhere(RaiseLevel(Level))
	want := map[shard.Account]Cap{1: capAt(0), 2: {}, 6: {}, 10: {Max: MaxAmount, Set: true}}
	for a, limit := range want {
		w.do(1, changeCommand(Settings{Account: a, SetsCap: true, Cap: limit}.Change()))
	}
	for i, name := range []string{"ann", "bob", "cy", "di", "ed", "flo"} {
		o := Opening{Name: name, Cap: capAt(uint64(i)), Metadata: name[2:]}
		home := w.home(shard.InSeries(shard.SeriesOf(name), 1))
		want[w.do(home.Shard(), changeCommand(o.Change())).Account] = o.Cap
	}
	w.split(1)
	for a, limit := range want {
		s := w.shard(w.home(a).Shard()).State
		if got := s.CapOf(a); got != limit {
			t.Fatalf("account %s has the cap %q, want %q", a, got, limit)
		}
		for _, other := range []*State{viaCheckpoint(t, s), replayed(t, s, s.RowCount()).State()} {
			if other.CapOf(a) != limit || !bytes.Equal(slotsOf(other), slotsOf(s)) {
				t.Errorf("a copy of account %s has the cap %q, want %q", a, other.CapOf(a), limit)
			}
		}
	}
}

func TestCapsDoNotEnlargeOtherAccounts(t *testing.T) {
	if size := unsafe.Sizeof(accounts.Slot{}); size > 128 {
		t.Errorf("a slot has %d bytes, more than two cache lines", size)
	}
}

func TestFreezeOnlyAddsBlocks(t *testing.T) {
	for old, allowed := range map[AccountState][]AccountState{
		AccountOpen:      {AccountNoDebits, AccountNoCredits, AccountFrozen},
		AccountNoDebits:  {AccountNoDebits, AccountFrozen},
		AccountNoCredits: {AccountNoCredits, AccountFrozen},
		AccountFrozen:    {AccountFrozen},
		AccountClosed:    nil,
	} {
		for state := range AccountState(9) {
			m := open(1, 0)
			m.do(changeCommand(RaiseLevel(Level)), changeCommand(Settings{Account: 1, CreditLine: Units(5), State: old}.Change()))
			want := old
			if slices.Contains(allowed, state) {
				want = state
			}
			for range 2 {
				res := m.do(changeCommand(Freeze{Account: 1, Version: 1, State: state}.Change()))
				now, _ := m.Account(1)
				if now.State != want || now.CreditLine != Units(5) || (res.Code == ResultChanged) != slices.Contains(allowed, state) {
					t.Errorf("from state %d to %d: %s, %+v", old, state, res.Code, now)
				}
			}
		}
	}
}

func TestLateFreezeDoesNotUndoAnUnfreezing(t *testing.T) {
	m, freeze := cappedShard(7), changeCommand(Freeze{Account: 1, State: AccountFrozen}.Change())
	m.do(freeze, changeCommand(Settings{Account: 1, Version: 1}.Change()))
	wantOutcome(t, m.do(freeze), ResultConflict, None, ReasonSettings)
}
