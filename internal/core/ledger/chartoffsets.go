package ledger

import (
	"fmt"
	"math"
)

// Closing a period records the time zone's offsets from UTC in the chart's OffsetList. A closed day
// therefore has the same payments for every reader, whatever zone data the reader has.

// OffsetEntry returns the entry that records an offset, in seconds east of UTC. The offset applies
// until untilNs, starting where the previous such entry ends. The first entry covers all earlier
// times.
func OffsetEntry(seconds int32, untilNs int64) ChartEntry {
	return ChartEntry{Kind: ChartOffset, Text: fmt.Sprintf(offsetText, seconds, untilNs)}
}

// offsetText is part of the log format.
const offsetText = "%d until %d"

// offset is the inverse of OffsetEntry. ok is false for any other entry, and for an offset of 24
// hours or more.
func (e ChartEntry) offset() (seconds int32, untilNs int64, ok bool) {
	_, err := fmt.Sscanf(e.Text, offsetText, &seconds, &untilNs)
	ns := int64(seconds) * 1e9
	return seconds, untilNs, err == nil && e == OffsetEntry(seconds, untilNs) && -DayNs < ns && ns < DayNs
}

// OverNs returns a time at which the day has ended in every time zone.
func (d Day) OverNs() int64 { return (int64(d) + 2) * DayNs }

// RecordedOffsets is the result of a chart's ChartOffset entries.
type RecordedOffsets struct {
	Entries  []ChartEntry
	UntilNs  int64 // earlier times have a recorded offset
	calendar Calendar
}

// maxRecordedChanges bounds how often the recorded offset changes. It allows for two changes a year
// in the whole range of Day.
const maxRecordedChanges = 360

func (r *RecordedOffsets) refusal(e ChartEntry) Reason {
	_, untilNs, ok := e.offset()
	switch {
	case !ok || untilNs <= r.UntilNs || untilNs > Day(math.MaxUint16).OverNs():
		return ReasonSettings
	case len(r.Entries) == MaxChartEntries || len(r.calendar) == maxRecordedChanges:
		return ReasonFull
	}
	return ReasonNone
}

func (r *RecordedOffsets) add(e ChartEntry) {
	seconds, untilNs, _ := e.offset()
	if n := len(r.calendar); n == 0 || r.calendar[n-1].Seconds != seconds {
		r.calendar = append(r.calendar, ZoneOffset{SinceNs: r.UntilNs, Seconds: seconds})
	}
	r.UntilNs = untilNs
}

// At returns the offset that applies at a time before UntilNs, and when it ends, which is UntilNs
// at the latest.
func (r *RecordedOffsets) At(timeNs int64) (seconds int32, untilNs int64) {
	seconds, untilNs = r.calendar.OffsetAt(timeNs)
	return seconds, min(untilNs, r.UntilNs)
}

// NeedsZoneData reports whether zone data is needed to find the payments up to the end of a day,
// because the recorded offsets do not reach that far.
func (c *Chart) NeedsZoneData(d Day) bool {
	return c.Zone != "" && c.Zone != "UTC" && c.Offsets.UntilNs < d.OverNs()
}

// Zone returns the chart's Zone and Offsets. Any goroutine may read them, because the State only
// appends to the offsets.
func (s *State) Zone() (name string, offsets RecordedOffsets) {
	if c := s.chart.chart; c != nil {
		return c.Zone, c.Offsets
	}
	return "", RecordedOffsets{}
}
