package ledger

import (
	"reflect"
	"slices"
	"strings"
	"testing"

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
		if r := m.do(changeCommand(e.Change(len(m.Chart().List(e.Kind.List()))))); r.Code != ResultChanged {
			t.Fatalf("entry %+v: %+v, want ResultChanged", e, r)
		}
	}
}

func wantChart(t *testing.T, whose string, s *State, want *Chart) {
	t.Helper()
	encoded, _ := s.EncodedChart()
	if read, _ := ReadChart(nil, encoded); !reflect.DeepEqual(s.Chart(), want) || !reflect.DeepEqual(read, want) {
		t.Errorf("%s has the chart %+v, encoded as %+v; want %+v", whose, s.Chart(), read, want)
	}
}

func TestChartFollowsItsEntries(t *testing.T) {
	c := withChart(t, testEntries...).Chart()
	if c.Zone != "Europe/Berlin" || c.Locked != 90 || c.Closed != 90 || c.Usable != 4 || len(c.Accounts) != 5 || c.Account(shard.Fees).Type != TypeExpense {
		t.Errorf("the chart is %+v", c)
	}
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
		if got := c.Refusal(e); got != ReasonSettings {
			t.Errorf("%s: %s, want a refusal", name, got)
		}
	}
	if locked := withChart(t, ChartEntry{Kind: ChartLock, Day: 1}, ChartEntry{Kind: ChartReopen}).Chart(); locked.Refusal(testEntries[1]) == ReasonNone {
		t.Error("the zone can be set after a lock")
	}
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
		if r := m.do(changeCommand(c.change)); r.Code != c.want || m.RowCount() != rows {
			t.Errorf("%s: %+v and %d new rows, want code %d and none", name, r, m.RowCount()-rows, c.want)
		}
	}
	if _, change := shardAt(t, LevelFacts); change(testEntries[0].Change(0)).Code != ResultNoEffect {
		t.Error("a shard below the level takes an entry")
	}
}

func TestChartSurvivesCheckpointAndReplay(t *testing.T) {
	m := withChart(t)
	wantState(t, "before the opening", m.transfer(testRecord(1, 1, testVAT, 2)), Aborted, ReasonNoAccount)
	m.addEntries(t, testEntries...)
	wantState(t, "after the opening", m.transfer(testRecord(2, 1, testVAT, 2)), Committed, ReasonNone)
	_, want := m.EncodedChart()
	for whose, s := range map[string]*State{"a checkpoint": viaCheckpoint(t, m.State), "a replay": replayed(t, m.State, m.RowCount()).State()} {
		wantChart(t, whose, s, m.Chart())
		if _, times := s.EncodedChart(); !slices.Equal(times, want) {
			t.Errorf("%s has the times %v, want %v", whose, times, want)
		}
		if vat, _ := s.Share(testVAT, 0); vat.CreditsPosted != Units(2) {
			t.Errorf("%s has @vat as %+v", whose, vat)
		}
	}
}

func TestReplayCompletesTheChart(t *testing.T) {
	longest := withChart(t, testEntries...).Chart()
	for have := range len(testEntries) + 1 {
		m := withChart(t, testEntries[:have]...)
		p := replayed(t, m.State, m.RowCount())
		p.CompleteChart(longest)
		if err := p.End(1, nil); err != nil {
			t.Fatalf("with %d entries: %v", have, err)
		}
		wantChart(t, "a restored shard", p.State(), longest)
	}
	m := withChart(t, testEntries[1])
	p := replayed(t, m.State, m.RowCount())
	p.CompleteChart(longest)
	if err := p.End(1, nil); err == nil {
		t.Error("a restore accepts charts that contradict each other")
	}
}

// TestBooksSurviveASplit checks that the child inherits the chart and its period lock, and that the
// shards together report each side of a payment once.
func TestBooksSurviveASplit(t *testing.T) {
	w := newWorld(t)
	w.everywhere(RaiseLevel(LevelNames))
	for i, e := range testEntries {
		w.everywhere(e.Change(i))
	}
	w.ask(1, Link(testRecord(1, 9, 1, 3), testRecord(1, 9, testVAT, 2))) // account 9 moves
	w.split(1)
	child := w.shard(3)
	wantChart(t, "the child", child.State, w.shard(1).Chart())
	wantState(t, "a locked day", w.ask(3, Operation{withTerms(testRecord(2, 9, testVAT, 1), Terms{Day: 90})}), Aborted, ReasonPeriodLocked)
	wantState(t, "an open day", w.ask(3, Operation{withTerms(testRecord(3, 9, testVAT, 4), Terms{Day: 91})}), Committed, ReasonNone)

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
	if want := map[shard.Account]int64{shard.World: -2000, 0: 2000, 9: -9, 1: 3, testVAT: 6}; !reflect.DeepEqual(got, want) {
		t.Errorf("the sides add up to %v, want %v", got, want)
	}
}

func TestCalendar(t *testing.T) {
	const hourNs = DayNs / 24
	summer := Calendar{{SinceNs: 50 * DayNs, Seconds: 3600}, {SinceNs: 100 * DayNs, Seconds: 7200}}
	for timeNs, want := range map[int64]Day{
		0: 1, 11*DayNs - hourNs: 11, 100*DayNs - hourNs - 1: 99, 100*DayNs - hourNs: 100, 101*DayNs - 2*hourNs - 1: 100, 101*DayNs - 2*hourNs: 101,
	} {
		if got := summer.DayOf(timeNs); got != want {
			t.Errorf("%d is on day %d, want %d", timeNs, got, want)
		}
	}
}
