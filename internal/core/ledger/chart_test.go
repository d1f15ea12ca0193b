package ledger

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// testVAT is the number of the first account that is opened.
const testVAT = shard.Exchange + 1

// testEntries has every kind of entry, and a name that needs two records of text.
var testEntries = []ChartEntry{
	{Kind: ChartOpen, Account: testVAT, Type: TypeLiability, Text: "@vat"},
	{Kind: ChartZone, Text: "Europe/Berlin"},
	{Kind: ChartLock, Day: 100},
	{Kind: ChartConfirm},
	{Kind: ChartReopen, Day: 90},
	{Kind: ChartType, Account: shard.Fees, Type: TypeExpense},
	{Kind: ChartOpen, Account: testVAT + 1, Type: TypeAsset, Text: "@" + strings.Repeat("x", shard.MaxName)},
}

// withChart returns C1 with balances of 10, and with some entries in its chart.
func withChart(t *testing.T, entries ...ChartEntry) *machine {
	m := open(1, 10)
	m.do(changeCommand(RaiseLevel(LevelNames)))
	m.addEntries(t, entries...)
	return m
}

func (m *machine) addEntries(t *testing.T, entries ...ChartEntry) {
	t.Helper()
	for _, e := range entries {
		require.Equal(t, ResultChanged, m.do(changeCommand(e.Change(len(m.Chart().List(e.Kind.List()))))).Code, "entry %+v", e)
	}
}

func wantChart(t *testing.T, whose string, s *State, want *Chart) {
	t.Helper()
	encoded, _ := s.EncodedChart()
	read, _ := ReadChart(nil, encoded)
	require.Equal(t, want, s.Chart(), whose)
	require.Equal(t, want, read, whose)
}

func TestChartFollowsItsEntries(t *testing.T) {
	c := withChart(t, testEntries...).Chart()
	require.Equal(t, "Europe/Berlin", c.Zone)
	require.Equal(t, Day(90), c.Locked)
	require.Equal(t, Day(90), c.Closed)
	require.Equal(t, 4, c.Usable)
	require.Len(t, c.Accounts, 5)
	require.Equal(t, TypeExpense, c.Account(shard.Fees).Type)

	// Entries that do not fit this chart are refused.
	for name, e := range map[string]ChartEntry{
		"a used name":             {Kind: ChartOpen, Account: c.NextNumber(), Type: TypeAsset, Text: "@vat"},
		"a built-in name":         {Kind: ChartOpen, Account: c.NextNumber(), Type: TypeAsset, Text: "@world"},
		"a customer's name":       {Kind: ChartOpen, Account: c.NextNumber(), Type: TypeAsset, Text: "ana"},
		"a gap in the numbers":    {Kind: ChartOpen, Account: c.NextNumber() + 1, Type: TypeAsset, Text: "@cash"},
		"no type":                 {Kind: ChartOpen, Account: c.NextNumber(), Text: "@cash"},
		"an unknown type":         {Kind: ChartType, Account: testVAT, Type: TypeExpense + 1},
		"a customer's type":       {Kind: ChartType, Account: 1, Type: TypeAsset},
		"a second zone":           {Kind: ChartZone, Text: "UTC"},
		"a lock that is not new":  {Kind: ChartLock, Day: 90},
		"a reopening that locks":  {Kind: ChartReopen, Day: 91},
		"a field of another kind": {Kind: ChartConfirm, Day: 1},
		"an unknown kind":         {Kind: ChartNoPayout + 1},
	} {
		require.Equal(t, ReasonSettings, c.Refusal(e), name)
	}

	// A period that was ever locked prevents setting the zone.
	locked := withChart(t, ChartEntry{Kind: ChartLock, Day: 1}, ChartEntry{Kind: ChartReopen}).Chart()
	require.NotEqual(t, ReasonNone, locked.Refusal(testEntries[1]), "the zone can be set after a lock")
}

func TestChartEntriesKeepTheirIndex(t *testing.T) {
	m := withChart(t, testEntries[0])
	rows := m.RowCount()
	for name, c := range map[string]struct {
		change Change
		want   ResultCode
	}{
		"the same again": {testEntries[0].Change(0), ResultChanged},
		"a taken index":  {testEntries[1].Change(0), ResultConflict},
		"a gap":          {testEntries[1].Change(2), ResultNoEffect},
		"a second @vat":  {testEntries[0].Change(1), ResultNoEffect},
		"truncated":      {testEntries[1].Change(1)[:20], ResultNoEffect},
	} {
		r := m.do(changeCommand(c.change))
		require.Equal(t, c.want, r.Code, name)
		require.Equal(t, rows, m.RowCount(), name)
	}
	_, change := shardAt(t, LevelFacts)
	require.Equal(t, ResultNoEffect, change(testEntries[0].Change(0)).Code, "a shard below the level takes an entry")
}

func TestChartSurvivesCheckpointAndReplay(t *testing.T) {
	m := withChart(t)
	wantState(t, "before the opening", m.transfer(transfer{id: 1, from: 1, to: testVAT, amount: 2}.record()), Aborted, ReasonNoAccount)
	m.addEntries(t, testEntries...)
	wantState(t, "after the opening", m.transfer(transfer{id: 2, from: 1, to: testVAT, amount: 2}.record()), Committed, ReasonNone)
	_, want := m.EncodedChart()
	for whose, s := range map[string]*State{"a checkpoint": viaCheckpoint(t, m.State), "a replay": replayed(t, m.State, m.RowCount()).State()} {
		wantChart(t, whose, s, m.Chart())
		_, times := s.EncodedChart()
		require.Equal(t, want, times, whose)
		vat, _ := s.Share(testVAT, 0)
		require.Equal(t, Units(2), vat.CreditsPosted, whose)
	}
}

func TestReplayCompletesTheChart(t *testing.T) {
	longest := withChart(t, testEntries...).Chart()

	// A restore adds the entries that a shard lacks.
	for have := range len(testEntries) + 1 {
		m := withChart(t, testEntries[:have]...)
		p := replayed(t, m.State, m.RowCount())
		p.CompleteChart(longest)
		require.NoError(t, p.End(1, nil), "with %d entries", have)
		wantChart(t, "a restored shard", p.State(), longest)
	}

	// It fails if the shard has another entry in their place.
	m := withChart(t, testEntries[1])
	p := replayed(t, m.State, m.RowCount())
	p.CompleteChart(longest)
	require.Error(t, p.End(1, nil), "a restore accepts charts that contradict each other")
}

// TestBooksSurviveASplit checks that the child inherits the chart and its period lock, and that the
// shards together report each side of a payment once.
func TestBooksSurviveASplit(t *testing.T) {
	w := newWorld(t)
	w.everywhere(RaiseLevel(LevelNames))
	for i, e := range testEntries {
		w.everywhere(e.Change(i))
	}
	w.ask(1, Link(
		transfer{id: 1, from: 9, to: 1, amount: 3}.record(),
		transfer{id: 1, from: 9, to: testVAT, amount: 2}.record(),
	)) // account 9 moves
	w.split(1)

	// The child has the chart, and enforces its lock.
	child := w.shard(3)
	wantChart(t, "the child", child.State, w.shard(1).Chart())
	onLockedDay := withTerms(transfer{id: 2, from: 9, to: testVAT, amount: 1}.record(), Terms{Day: 90})
	wantState(t, "a locked day", w.ask(3, Operation{onLockedDay}), Aborted, ReasonPeriodLocked)
	onOpenDay := withTerms(transfer{id: 3, from: 9, to: testVAT, amount: 4}.record(), Terms{Day: 91})
	wantState(t, "an open day", w.ask(3, Operation{onOpenDay}), Committed, ReasonNone)

	// Add up the sides that all shards report. Account 0 stands for the opening balances.
	got := map[shard.Account]int64{}
	for _, id := range w.table.Shards() {
		a := w.shard(id).Archive()
		a.Payments(RowRange{To: a.Len()}, func(b *Booked) bool {
			for _, side := range a.Sides(nil, b) {
				if side.Debit {
					got[side.Account] -= int64(side.Amount.Lo)
				} else {
					got[side.Account] += int64(side.Amount.Lo)
				}
			}
			return true
		})
	}
	require.Equal(t, map[shard.Account]int64{shard.World: -2000, 0: 2000, 9: -9, 1: 3, testVAT: 6}, got)
}

func TestCalendar(t *testing.T) {
	const hourNs = DayNs / 24
	summer := Calendar{{SinceNs: 50 * DayNs, Seconds: 3600}, {SinceNs: 100 * DayNs, Seconds: 7200}}
	for timeNs, want := range map[int64]Day{
		0:                        1,
		11*DayNs - hourNs:        11,
		100*DayNs - hourNs - 1:   99,
		100*DayNs - hourNs:       100,
		101*DayNs - 2*hourNs - 1: 100,
		101*DayNs - 2*hourNs:     101,
	} {
		require.Equal(t, want, summer.DayOf(timeNs), "at %d ns", timeNs)
	}
}
