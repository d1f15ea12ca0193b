package chart

import "raftbank/internal/core/ledger"

// OffsetsThrough returns the last day for which the chart must have the time zone's UTC offsets
// after the update. It returns 0 if the update records no offsets.
func (u *Update) OffsetsThrough(chart *ledger.Chart) ledger.Day {
	if u.Entry.Kind != ledger.ChartLock && u.Entry.Kind != ledger.ChartOffset {
		return 0
	}
	return max(u.Entry.Day, chart.Locked)
}

// recordOffsets returns the next step towards giving every shard the offsets through the day of
// OffsetsThrough. It proposes one offset entry at a time, because each entry begins where the
// previous one ends, and another client may have written that one.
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
