package ledger

import (
	"fmt"
	"math"
)

// A close records the time zone's offsets from UTC, so that a closed day has the same payments
// whatever zone data a reader has. They are the chart's OffsetList.

// OffsetEntry returns the entry which says that the zone is some seconds east of UTC from the end of
// the previous such entry, or from the beginning, until a time.
func OffsetEntry(seconds int32, untilNs int64) ChartEntry {
	return ChartEntry{Kind: ChartOffset, Text: fmt.Sprintf(offsetText, seconds, untilNs)}
}

// offsetText is part of the log format.
const offsetText = "%d until %d"

// offset is the inverse of OffsetEntry. ok is false for any other entry, and for a day or more.
func (e ChartEntry) offset() (seconds int32, untilNs int64, ok bool) {
	_, err := fmt.Sscanf(e.Text, offsetText, &seconds, &untilNs)
	ns := int64(seconds) * 1e9
	return seconds, untilNs, err == nil && e == OffsetEntry(seconds, untilNs) && -DayNs < ns && ns < DayNs
}

// OverNs returns a time from which no offset puts a payment on the day or before it.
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

// At returns the offset of a time before UntilNs, and when that offset or the record ends.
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
