package ledger

import (
	"bytes"
	"math"
	"reflect"
	"testing"
)

func TestOffsetsAreKeptOutsideTheReleasedEntries(t *testing.T) {
	m := withChart(t, testEntries[:2]...)
	add := func(e ChartEntry, index int, want ResultCode) {
		t.Helper()
		if r := m.do(changeCommand(e.Change(index))); r.Code != want {
			t.Errorf("%+v at %d: %+v, want code %d", e, index, r, want)
		}
	}
	add(OffsetEntry(3600, DayNs), 0, ResultNoEffect)
	m.do(changeCommand(RaiseLevel(LevelCorrections)))
	lost := replayed(t, m.State, m.RowCount())
	add(OffsetEntry(3600, DayNs), 0, ResultChanged)
	add(OffsetEntry(7200, DayNs), 0, ResultConflict)
	add(OffsetEntry(7200, DayNs), 1, ResultNoEffect)
	add(OffsetEntry(-86400, 2*DayNs), 1, ResultNoEffect)
	add(OffsetEntry(0, math.MaxInt64), 1, ResultNoEffect)
	add(ChartEntry{Kind: ChartOffset, Text: OffsetEntry(0, 2*DayNs).Text + " "}, 1, ResultNoEffect)
	m.addEntries(t, testEntries[2:]...)
	add(OffsetEntry(-7200, 2*DayNs), 1, ResultChanged)

	lost.CompleteChart(m.Chart())
	if err := lost.End(1, nil); err != nil {
		t.Fatal(err)
	}
	released, _ := withChart(t, testEntries...).EncodedChart()
	for whose, s := range map[string]*State{"a checkpoint": viaCheckpoint(t, m.State), "a replay": replayed(t, m.State, m.RowCount()).State(), "a restore": lost.State()} {
		if entries, _ := s.EncodedChart(); !bytes.Equal(entries, released) || !reflect.DeepEqual(s.Chart(), m.Chart()) {
			t.Errorf("%s has the chart %+v, want %+v", whose, s.Chart(), m.Chart())
		}
	}
}
