package ledger

import (
	"slices"
	"testing"
	"unsafe"

	"github.com/stretchr/testify/require"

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
	pay := func(from, to shard.Account, n uint64) Record {
		return transfer{id: 1, from: from, to: to, amount: n}.record()
	}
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
		got := m.send(c.op)
		require.Equal(t, ResultState, got.Code, name)
		require.Equal(t, c.want, got.Reason, name)

		// A refusal for the cap names the payee, but reveals no amount.
		if c.want == ReasonMaxBalance {
			require.Equal(t, shard.Account(2), got.Account, name)
			require.Zero(t, got.Available, name)
		}
		m.wantReplayable(t)
	}
}

func TestCapExemptsRefunds(t *testing.T) {
	m := cappedShard(100)
	purchase := Link(transfer{id: 1, from: 2, to: 3, amount: 10}.record())
	m.wantCommitted(t, purchase)
	m.wantCommitted(t, Link(transfer{id: 2, from: 1, to: 2, amount: 10}.record()))
	m.wantCommitted(t, mustRefund(t, 3, purchase, 10))
	wantAccount(t, m.State, 2, amounts{balance: 110, spendable: 110})
	m.wantReplayable(t)
}

func TestCapAppliesToCapturesAndNotToHolds(t *testing.T) {
	m := cappedShard(101)
	wantOutcome(t, m.transfer(m.holdTwo(t, 1, 2)), ResultState, Aborted, ReasonMaxBalance)
	m.setCap(1, capAt(100))
	wantOutcome(t, m.transfer(transfer{id: 2, from: 3, to: 1, amount: 1}.record()), ResultState, Aborted, ReasonMaxBalance) // held money counts
	capture := m.holdTwo(t, 3, 4)
	cashback := Transfer{ID: capture.ID(), Debit: 4, Credit: 1, Amount: Units(1)}.Record()
	m.wantCommitted(t, Link(capture, cashback))
}

func TestCapWaitsForPreparedTransfers(t *testing.T) {
	credit := Link(transfer{id: 1, from: 11, to: 2, amount: 100}.record())
	debit := Link(transfer{id: 1, from: 2, to: 11, amount: 100}.record())
	topUp := Link(transfer{id: 2, from: 1, to: 2, amount: 100}.record())
	all := Link(edit(transfer{id: 2, from: 1, to: 2, amount: 0}.record(), func(t *Transfer) { t.All = true }))
	for _, op := range []Operation{topUp, all} {
		for _, c := range []struct {
			limit    uint64
			prepared Operation
			frees    TransferState
		}{
			{limit: 250, prepared: credit, frees: Aborted},
			{limit: 150, prepared: debit, frees: Committed},
		} {
			// The top-up is deferred, because one outcome of the prepared transfer would make room.
			m := cappedShard(c.limit)
			wantOutcome(t, m.send(c.prepared), ResultState, Prepared, ReasonNone)
			wantOutcome(t, m.send(op), ResultDefer, None, ReasonMaxBalance)
			for _, end := range []TransferState{Committed, Aborted} {
				funds := m.FundsFor(op, 2)
				funds.Finish(c.prepared, end)
				require.Equal(t, end != c.frees, funds.Short(), "cap %d, after the prepared transfer is %s", c.limit, end)
			}

			// If settling leaves that transfer undecided, the top-up is refused.
			wantOutcome(t, m.sendSettled(op, 2), ResultState, Aborted, ReasonMaxBalance)
		}
	}
}

func TestTransferOfEverythingWaitsForItsPayerBeforeTheCap(t *testing.T) {
	m := cappedShard(200)
	m.prepare(transfer{id: 1, from: 11, to: 1, amount: 1}.record())
	m.prepare(transfer{id: 2, from: 11, to: 2, amount: 1}.record())
	all := Link(edit(transfer{id: 3, from: 1, to: 2, amount: 0}.record(), func(t *Transfer) { t.All = true }))
	wantOutcome(t, m.send(all), ResultDefer, None, ReasonInsufficientFunds)
	wantOutcome(t, m.sendSettled(all, SettledOnce), ResultDefer, None, ReasonMaxBalance)
}

func TestOtherChangesKeepTheCap(t *testing.T) {
	m := cappedShard(7)
	for i, c := range []Change{
		Settings{Account: 2, Version: 1, CreditLine: Units(5)}.Change(),
		Settings{Account: 2, Version: 2, SetsMetadata: true, Metadata: "{}"}.Change(),
		Freeze{Account: 2, Version: 3, State: AccountFrozen}.Change(),
	} {
		res := m.do(changeCommand(c))
		require.Equal(t, ResultChanged, res.Code, "change %d", i)
		require.Equal(t, capAt(7), m.CapOf(2), "change %d", i)
	}

	// Only a change that sets the cap removes it.
	m.setCap(2, Cap{})
	c, _ := m.AccountChange(2, 5)
	require.False(t, c.Cap.Set)
	require.Equal(t, capAt(7), c.Before.Cap)
	require.Zero(t, m.accounts.Caps())
	m.wantReplayable(t)
}

func TestCapChangeIsARetryOnlyWithTheSameCap(t *testing.T) {
	m := cappedShard(7)
	for limit, want := range map[Cap]ResultCode{capAt(7): ResultChanged, capAt(8): ResultConflict, {}: ResultConflict} {
		require.Equal(t, want, m.do(changeCommand(Settings{Account: 2, SetsCap: true, Cap: limit}.Change())).Code, "cap %q", limit)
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
		m.Prefetch().Change(c)
		require.Equal(t, ResultNoEffect, m.do(changeCommand(c)).Code, "%x", c)
	}
}

func TestCapsAndFreezesNeedTheirLevel(t *testing.T) {
	m := open(1, 100)
	m.do(changeCommand(RaiseLevel(LevelNames)))
	for _, c := range []Change{Settings{Account: 2, SetsCap: true}.Change(), Freeze{Account: 2, State: AccountFrozen}.Change()} {
		res := m.do(changeCommand(c))
		require.Equal(t, ResultNoEffect, res.Code, "kind %d", c.Kind())
		require.Equal(t, LevelCorrections, c.Level(), "kind %d", c.Kind())
	}
}

func TestCapIsHashed(t *testing.T) {
	seen := map[uint64]bool{}
	for _, limit := range []Cap{{}, capAt(0), capAt(1), {Max: Amount{Hi: 1}, Set: true}} {
		m := cappedShard(7)
		m.setCap(2, limit)
		require.False(t, seen[m.accounts.Hash()], "the cap %q has the hash of another", limit)
		seen[m.accounts.Hash()] = true
	}
}

func TestCapsSurviveSplitsCheckpointsAndReplays(t *testing.T) {
	w := newWorld(t)
	w.everywhere(RaiseLevel(Level))

	// Give caps to founding accounts and to named ones.
	want := map[shard.Account]Cap{1: capAt(0), 2: {}, 6: {}, 10: {Max: MaxAmount, Set: true}}
	for a, limit := range want {
		w.do(1, changeCommand(Settings{Account: a, SetsCap: true, Cap: limit}.Change()))
	}
	for i, name := range []string{"ann", "bob", "cy", "di", "ed", "flo"} {
		o := Opening{Name: name, Cap: capAt(uint64(i)), Metadata: name[2:]}
		home := w.home(shard.InSeries(shard.SeriesOf(name), 1))
		want[w.do(home.Shard(), changeCommand(o.Change())).Account] = o.Cap
	}

	// Each has its cap after a split, and in copies of its shard.
	w.split(1)
	for a, limit := range want {
		s := w.shard(w.home(a).Shard()).State
		require.Equal(t, limit, s.CapOf(a), "account %s", a)
		for _, other := range []*State{viaCheckpoint(t, s), replayed(t, s, s.RowCount()).State()} {
			require.Equal(t, limit, other.CapOf(a), "account %s", a)
			require.Equal(t, slotsOf(s), slotsOf(other), "account %s", a)
		}
	}
}

func TestCapsDoNotEnlargeOtherAccounts(t *testing.T) {
	require.LessOrEqual(t, unsafe.Sizeof(accounts.Slot{}), uintptr(128), "a slot must fit in two cache lines")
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

			// The freeze and its retry have the same result, and keep the credit line.
			for range 2 {
				res := m.do(changeCommand(Freeze{Account: 1, Version: 1, State: state}.Change()))
				now, _ := m.Account(1)
				require.Equal(t, want, now.State, "from state %d to %d", old, state)
				require.Equal(t, Units(5), now.CreditLine, "from state %d to %d", old, state)
				require.Equal(t, slices.Contains(allowed, state), res.Code == ResultChanged, "from state %d to %d", old, state)
			}
		}
	}
}

func TestLateFreezeDoesNotUndoAnUnfreezing(t *testing.T) {
	m, freeze := cappedShard(7), changeCommand(Freeze{Account: 1, State: AccountFrozen}.Change())
	m.do(freeze, changeCommand(Settings{Account: 1, Version: 1}.Change()))
	wantOutcome(t, m.do(freeze), ResultConflict, None, ReasonSettings)
}
