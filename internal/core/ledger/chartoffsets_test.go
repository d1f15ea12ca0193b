package ledger

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOffsetsAreKeptOutsideTheReleasedEntries(t *testing.T) {
	m := withChart(t, testEntries[:2]...)
	add := func(e ChartEntry, index int, want ResultCode) {
		t.Helper()
		require.Equal(t, want, m.do(changeCommand(e.Change(index))).Code, "%+v at %d", e, index)
	}

	// An offset needs LevelCorrections.
	add(OffsetEntry(3600, DayNs), 0, ResultNoEffect)
	m.do(changeCommand(RaiseLevel(LevelCorrections)))
	lost := replayed(t, m.State, m.RowCount())
	add(OffsetEntry(3600, DayNs), 0, ResultChanged)

	// A taken index is refused, as is an offset that is not later, out of range or malformed.
	add(OffsetEntry(7200, DayNs), 0, ResultConflict)
	add(OffsetEntry(7200, DayNs), 1, ResultNoEffect)
	add(OffsetEntry(-86400, 2*DayNs), 1, ResultNoEffect)
	add(OffsetEntry(0, math.MaxInt64), 1, ResultNoEffect)
	add(ChartEntry{Kind: ChartOffset, Text: OffsetEntry(0, 2*DayNs).Text + " "}, 1, ResultNoEffect)

	// Offsets have their own indexes, which other entries do not use up.
	m.addEntries(t, testEntries[2:]...)
	add(OffsetEntry(-7200, 2*DayNs), 1, ResultChanged)

	// Every copy of the shard has the offsets, but not in the list that earlier releases read.
	lost.CompleteChart(m.Chart())
	require.NoError(t, lost.End(1, nil))
	released, _ := withChart(t, testEntries...).EncodedChart()
	for whose, s := range map[string]*State{"a checkpoint": viaCheckpoint(t, m.State), "a replay": replayed(t, m.State, m.RowCount()).State(), "a restore": lost.State()} {
		entries, _ := s.EncodedChart()
		require.Equal(t, released, entries, whose)
		require.Equal(t, m.Chart(), s.Chart(), whose)
	}
}
