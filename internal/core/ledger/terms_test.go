package ledger

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// withTerms returns a record with terms.
func withTerms(r Record, terms Terms) Record {
	return edit(r, func(t *Transfer) { t.Terms = terms })
}

func TestCheckOfTerms(t *testing.T) {
	dated, overdraw := Terms{Day: 100}, Terms{Overdraw: true}
	pay := transfer{id: 1, from: 1, to: 2, amount: 5}.record()
	fee := transfer{id: 1, from: 2, to: shard.Fees, amount: 1}.record()
	ofKind := func(kind Kind, terms Terms) Operation {
		return Operation{edit(pay, func(t *Transfer) { t.Kind, t.UserData, t.Terms = kind, 9, terms })}
	}
	all := func(terms Terms) Operation {
		return Operation{edit(pay, func(t *Transfer) { t.All, t.Amount, t.Terms = true, Amount{}, terms })}
	}
	noDay := pay
	noDay[62] |= byte(FlagDated)

	// A refund does not inherit the terms of its payment.
	refund, _ := NewRefund(testID(2), Operation{withTerms(pay, Terms{Day: 7, Overdraw: true})}, []Amount{Units(1)})
	require.Zero(t, refund.Terms())
	refund.SetTerms(Terms{Day: 100, Overdraw: true})
	for name, c := range map[string]struct {
		op   Operation
		want Reason
	}{
		"both terms":         {Operation{withTerms(pay, Terms{Day: 100, Overdraw: true})}.WithText("chargeback"), ReasonNone},
		"on all parts":       {Link(withTerms(pay, dated), withTerms(fee, dated)), ReasonNone},
		"on a refund":        {refund, ReasonNone},
		"a dated capture":    {ofKind(KindCapture, dated), ReasonNone},
		"a dated sweep":      {all(dated), ReasonNone},
		"on the first part":  {Link(withTerms(pay, dated), fee), ReasonBadFlags},
		"on a later part":    {Link(pay, withTerms(fee, overdraw)), ReasonBadFlags},
		"two dates":          {Link(withTerms(pay, dated), withTerms(fee, Terms{Day: 101})), ReasonBadFlags},
		"day 0":              {Operation{noDay}, ReasonBadFlags},
		"a dated hold":       {ofKind(KindHold, dated), ReasonBadFlags},
		"an overdrawn hold":  {ofKind(KindHold, overdraw), ReasonBadFlags},
		"overdrawn capture":  {ofKind(KindCapture, overdraw), ReasonBadFlags},
		"an overdrawn sweep": {all(overdraw), ReasonBadFlags},
	} {
		require.Equal(t, c.want, Check(c.op), name)
	}
}

func TestDigestCoversTerms(t *testing.T) {
	seen := map[Digest]bool{}
	for _, terms := range []Terms{{}, {Day: 100}, {Day: 101}, {Overdraw: true}, {Day: 100, Overdraw: true}} {
		for _, op := range []Operation{
			{transfer{id: 1, from: 1, to: 2, amount: 5}.record()},
			Link(
				transfer{id: 1, from: 1, to: 2, amount: 5}.record(),
				transfer{id: 1, from: 2, to: 3, amount: 1}.record(),
			),
		} {
			op.SetTerms(terms)
			require.False(t, seen[op.Digest()], "%d parts with %+v have the digest of other terms", len(op), terms)
			seen[op.Digest()] = true
		}
	}
}

func TestPlausibleDays(t *testing.T) {
	const today, hourNs = 20_000, DayNs / 24
	for _, c := range []struct {
		day  Day
		hour int64
		want bool
	}{
		{day: today, hour: 0, want: true},
		{day: today + 1, hour: 8, want: false},
		{day: today + 1, hour: 9, want: true},
		{day: today + 2, hour: 23, want: false},
		{day: today - MaxDaysBack - 1, hour: 23, want: true},
		{day: today - MaxDaysBack - 2, hour: 0, want: false},
	} {
		require.Equal(t, c.want, c.day.Plausible(today*DayNs+c.hour*hourNs), "day %d at hour %d of day %d", c.day, c.hour, today)
	}
}

func wantState(t *testing.T, what string, got Result, state TransferState, reason Reason) {
	t.Helper()
	require.Equal(t, state, got.State, what)
	require.Equal(t, reason, got.Reason, what)
}

func TestTermsNeedTheLevel(t *testing.T) {
	m := open(1, 10)
	m.do(changeCommand(RaiseLevel(LevelFacts)))
	r := m.transfer(withTerms(transfer{id: 1, from: 1, to: 2, amount: 5}.record(), Terms{Day: 100}))
	require.Equal(t, ResultNoEffect, r.Code)
	require.Equal(t, ReasonBadFlags, r.Reason)
}

func TestOverdrawSkipsOnlyTheFunds(t *testing.T) {
	m := withChart(t)
	overdraw := func(x transfer) Record { return withTerms(x.record(), Terms{Overdraw: true}) }

	// Each account has 10.
	m.do(changeCommand(Settings{Account: 3, State: AccountNoDebits}.Change()))
	wantState(t, "a frozen payer", m.transfer(overdraw(transfer{id: 1, from: 3, to: 2, amount: 25})), Aborted, ReasonNoDebits)
	wantState(t, "a missing payee", m.transfer(overdraw(transfer{id: 2, from: 1, to: shard.Exchange + 1, amount: 25})), Aborted, ReasonNoAccount)
	dated := withTerms(transfer{id: 3, from: 1, to: 2, amount: 25}.record(), Terms{Day: 100})
	wantState(t, "a date alone", m.transfer(dated), Aborted, ReasonInsufficientFunds)
	wantState(t, "an overdraw", m.transfer(overdraw(transfer{id: 4, from: 1, to: 2, amount: 25})), Committed, ReasonNone)
	wantState(t, "an overdraw to another shard", m.prepare(overdraw(transfer{id: 5, from: 4, to: 11, amount: 25})), Prepared, ReasonNone)

	// An overdrawn account can pay again only once it is covered.
	m.State = viaCheckpoint(t, m.State)
	wantAccount(t, m.State, 1, amounts{balance: -15, spendable: 0})
	wantAccount(t, m.State, 4, amounts{balance: 10, spendable: 0, pendingOut: 25})
	wantState(t, "below the floor", m.transfer(transfer{id: 6, from: 1, to: 2, amount: 1}.record()), Aborted, ReasonInsufficientFunds)
	wantState(t, "covering it", m.transfer(transfer{id: 7, from: 2, to: 1, amount: 16}.record()), Committed, ReasonNone)
	wantState(t, "above the floor", m.transfer(transfer{id: 8, from: 1, to: 2, amount: 1}.record()), Committed, ReasonNone)
	wantAccount(t, replayed(t, m.State, m.RowCount()).State(), 4, amounts{balance: 10, spendable: 0, pendingOut: 25})
}

func TestLockAppliesOnlyToNewVotes(t *testing.T) {
	m := withChart(t)
	on := func(day Day, x transfer) Record { return withTerms(x.record(), Terms{Day: day}) }

	// Day 100 is locked after one transfer has committed and another is prepared.
	m.transfer(on(100, transfer{id: 1, from: 1, to: 2, amount: 1}))
	m.prepare(on(100, transfer{id: 2, from: 1, to: 11, amount: 1}))
	m.addEntries(t, ChartEntry{Kind: ChartLock, Day: 100})
	sweep := edit(on(100, transfer{id: 7, from: 1, to: 2, amount: 1}), func(t *Transfer) { t.All, t.Amount = true, Amount{} })

	// Those two are unaffected.
	wantState(t, "a retry", m.transfer(on(100, transfer{id: 1, from: 1, to: 2, amount: 1})), Committed, ReasonNone)
	wantState(t, "a repeated vote", m.prepare(on(100, transfer{id: 2, from: 1, to: 11, amount: 1})), Prepared, ReasonNone)
	yes := ShardFact{Shard: 2, Fact: FactYes}
	wantState(t, "an earlier vote", m.finish(on(100, transfer{id: 2, from: 1, to: 11, amount: 1}), true, yes), Committed, ReasonNone)

	// New transfers are refused only if they are dated on a locked day.
	wantState(t, "the last locked day", m.transfer(on(100, transfer{id: 3, from: 1, to: 2, amount: 1})), Aborted, ReasonPeriodLocked)
	wantState(t, "a new vote", m.prepare(on(99, transfer{id: 4, from: 1, to: 11, amount: 1})), Aborted, ReasonPeriodLocked)
	wantState(t, "the next day", m.transfer(on(101, transfer{id: 5, from: 1, to: 2, amount: 1})), Committed, ReasonNone)
	wantState(t, "no date", m.transfer(transfer{id: 6, from: 1, to: 2, amount: 1}.record()), Committed, ReasonNone)
	wantState(t, "a sweep", m.transfer(sweep), Aborted, ReasonPeriodLocked)

	// Reopening day 100 admits new ids on that day.
	m.addEntries(t, ChartEntry{Kind: ChartReopen, Day: 99})
	wantState(t, "a refused id", m.transfer(on(100, transfer{id: 3, from: 1, to: 2, amount: 1})), Aborted, ReasonPeriodLocked)
	wantState(t, "a reopened day", m.transfer(on(100, transfer{id: 8, from: 1, to: 2, amount: 1})), Committed, ReasonNone)
	wantState(t, "a day that stays locked", m.transfer(on(99, transfer{id: 9, from: 1, to: 2, amount: 1})), Aborted, ReasonPeriodLocked)
	wantAccount(t, m.State, 1, amounts{balance: 5, spendable: 5})
}
