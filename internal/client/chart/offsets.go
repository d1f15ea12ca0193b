package chart

import "raftbank/internal/core/ledger"

// OffsetsThrough returns the last day whose offsets the update must leave recorded in a chart, or 0.
func (u *Update) OffsetsThrough(chart *ledger.Chart) ledger.Day {
	if u.Entry.Kind != ledger.ChartLock && u.Entry.Kind != ledger.ChartOffset {
		return 0
	}
	return max(u.Entry.Day, chart.Locked)
}

// recordOffsets returns the next step that gives every shard those offsets. It proposes one at a
// time, because each begins where the previous one ends, and that may be another client's.
func (u *Update) recordOffsets(copies []Copy) (Step, error) {
	day := u.OffsetsThrough(copies[0].Chart)
	if day == 0 || u.Calendar == nil || !accept(copies, ledger.OffsetList) {
		return Step{}, nil
	}
	chart := copies[0].Chart
	behind, err := missing(copies, ledger.OffsetList)
	if err != nil || behind != nil || !chart.NeedsZoneData(day) {
		return Step{Send: behind}, err
	}
	seconds, untilNs := u.Calendar.OffsetAt(chart.Offsets.UntilNs)
	return propose(copies, ledger.OffsetEntry(seconds, min(untilNs, day.OverNs())))
}
