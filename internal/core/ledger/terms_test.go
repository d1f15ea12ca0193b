package ledger

import (
	"testing"

	"raftbank/internal/core/shard"
)

// withTerms returns a record with terms.
func withTerms(r Record, terms Terms) Record {
	return edit(r, func(t *Transfer) { t.Terms = terms })
}

func TestCheckOfTerms(t *testing.T) {
	dated, overdraw := Terms{Day: 100}, Terms{Overdraw: true}
	pay, fee := testRecord(1, 1, 2, 5), testRecord(1, 2, shard.Fees, 1)
	ofKind := func(kind Kind, terms Terms) Operation {
		return Operation{edit(pay, func(t *Transfer) { t.Kind, t.UserData, t.Terms = kind, 9, terms })}
	}
	all := func(terms Terms) Operation {
		return Operation{edit(pay, func(t *Transfer) { t.All, t.Amount, t.Terms = true, Amount{}, terms })}
	}
	noDay := pay
	noDay[62] |= byte(FlagDated)
	refund, _ := NewRefund(testID(2), Operation{withTerms(pay, Terms{Day: 7, Overdraw: true})}, []Amount{Units(1)})
	if refund.Terms() != (Terms{}) {
		t.Errorf("a refund has the terms %+v of its payment", refund.Terms())
	}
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
		if got := Check(c.op); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestDigestCoversTerms(t *testing.T) {
	seen := map[Digest]bool{}
	for _, terms := range []Terms{{}, {Day: 100}, {Day: 101}, {Overdraw: true}, {Day: 100, Overdraw: true}} {
		for _, op := range []Operation{{testRecord(1, 1, 2, 5)}, Link(testRecord(1, 1, 2, 5), testRecord(1, 2, 3, 1))} {
			op.SetTerms(terms)
			if seen[op.Digest()] {
				t.Errorf("%d parts with %+v have the digest of other terms", len(op), terms)
			}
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
		{today, 0, true}, {today + 1, 8, false}, {today + 1, 9, true}, {today + 2, 23, false},
		{today - MaxDaysBack - 1, 23, true}, {today - MaxDaysBack - 2, 0, false},
	} {
		if got := c.day.Plausible(today*DayNs + c.hour*hourNs); got != c.want {
			t.Errorf("day %d at hour %d of day %d: %t, want %t", c.day, c.hour, today, got, c.want)
		}
	}
}

func wantState(t *testing.T, what string, got Result, state TransferState, reason Reason) {
	t.Helper()
	if got.State != state || got.Reason != reason {
		t.Errorf("%s: %s (%s), want %s (%s)", what, got.State, got.Reason, state, reason)
	}
}

func TestTermsNeedTheLevel(t *testing.T) {
	m := open(1, 10)
	m.do(changeCommand(RaiseLevel(LevelFacts)))
	if r := m.transfer(withTerms(testRecord(1, 1, 2, 5), Terms{Day: 100})); r.Code != ResultNoEffect || r.Reason != ReasonBadFlags {
		t.Errorf("below the level: %+v, want what an earlier release decides", r)
	}
}

func TestOverdrawSkipsOnlyTheFunds(t *testing.T) {
	m := withChart(t)
	overdraw := func(id uint64, from, to shard.Account) Record {
		return withTerms(testRecord(id, from, to, 25), Terms{Overdraw: true})
	}
	m.do(changeCommand(Settings{Account: 3, State: AccountNoDebits}.Change()))
	wantState(t, "a frozen payer", m.transfer(overdraw(1, 3, 2)), Aborted, ReasonNoDebits)
	wantState(t, "a missing payee", m.transfer(overdraw(2, 1, shard.Exchange+1)), Aborted, ReasonNoAccount)
	wantState(t, "a date alone", m.transfer(withTerms(testRecord(3, 1, 2, 25), Terms{Day: 100})), Aborted, ReasonInsufficientFunds)
	wantState(t, "an overdraw", m.transfer(overdraw(4, 1, 2)), Committed, ReasonNone)
	wantState(t, "an overdraw to another shard", m.prepare(overdraw(5, 4, 11)), Prepared, ReasonNone)

	m.State = viaCheckpoint(t, m.State)
	wantAccount(t, m.State, 1, -15, 0, 0, 0)
	wantAccount(t, m.State, 4, 10, 0, 25, 0)
	wantState(t, "below the floor", m.transfer(testRecord(6, 1, 2, 1)), Aborted, ReasonInsufficientFunds)
	wantState(t, "covering it", m.transfer(testRecord(7, 2, 1, 16)), Committed, ReasonNone)
	wantState(t, "above the floor", m.transfer(testRecord(8, 1, 2, 1)), Committed, ReasonNone)
	wantAccount(t, replayed(t, m.State, m.RowCount()).State(), 4, 10, 0, 25, 0)
}

func TestLockAppliesOnlyToNewVotes(t *testing.T) {
	m := withChart(t)
	on := func(day Day, id uint64, to shard.Account) Record {
		return withTerms(testRecord(id, 1, to, 1), Terms{Day: day})
	}
	m.transfer(on(100, 1, 2))
	m.prepare(on(100, 2, 11))
	m.addEntries(t, ChartEntry{Kind: ChartLock, Day: 100})
	sweep := edit(on(100, 7, 2), func(t *Transfer) { t.All, t.Amount = true, Amount{} })

	wantState(t, "a retry", m.transfer(on(100, 1, 2)), Committed, ReasonNone)
	wantState(t, "a repeated vote", m.prepare(on(100, 2, 11)), Prepared, ReasonNone)
	wantState(t, "an earlier vote", m.finish(on(100, 2, 11), true, ShardFact{Shard: 2, Fact: FactYes}), Committed, ReasonNone)
	wantState(t, "the last locked day", m.transfer(on(100, 3, 2)), Aborted, ReasonPeriodLocked)
	wantState(t, "a new vote", m.prepare(on(99, 4, 11)), Aborted, ReasonPeriodLocked)
	wantState(t, "the next day", m.transfer(on(101, 5, 2)), Committed, ReasonNone)
	wantState(t, "no date", m.transfer(testRecord(6, 1, 2, 1)), Committed, ReasonNone)
	wantState(t, "a sweep", m.transfer(sweep), Aborted, ReasonPeriodLocked)

	m.addEntries(t, ChartEntry{Kind: ChartReopen, Day: 99})
	wantState(t, "a refused id", m.transfer(on(100, 3, 2)), Aborted, ReasonPeriodLocked)
	wantState(t, "a reopened day", m.transfer(on(100, 8, 2)), Committed, ReasonNone)
	wantState(t, "a day that stays locked", m.transfer(on(99, 9, 2)), Aborted, ReasonPeriodLocked)
	wantAccount(t, m.State, 1, 5, 5, 0, 0)
}
