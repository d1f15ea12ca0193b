package chart

import (
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
)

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
	upgrading := slices.ContainsFunc(copies, func(c Copy) bool { return c.Level < ledger.LevelCorrections })
	if day == 0 || u.Calendar == nil || upgrading {
		return Step{}, nil
	}
	chart := slices.MaxFunc(copies, func(a, b Copy) int { return len(a.Chart.Offsets.Entries) - len(b.Chart.Offsets.Entries) }).Chart
	var step Step
	for _, c := range copies {
		own, all := c.Chart.Offsets.Entries, chart.Offsets.Entries
		if !slices.Equal(own, all[:len(own)]) {
			return Step{}, fmt.Errorf("%s: %w", c.Shard, ErrInvalid)
		}
		if len(own) < len(all) {
			step.Send = append(step.Send, Send{c.Shard, changesFrom(all, len(own))})
		}
	}
	if !step.Done() || !chart.NeedsZoneData(day) {
		return step, nil
	}
	seconds, untilNs := u.Calendar.OffsetAt(chart.Offsets.UntilNs)
	return propose(copies, ledger.OffsetEntry(seconds, min(untilNs, day.OverNs())))
}
