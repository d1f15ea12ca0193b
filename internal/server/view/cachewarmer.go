package view

import (
	"math"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

// ZoneData returns the calendar that clients will use for a chart's zone and offsets, up to a time.
// It is called outside the event loop. A wrong calendar changes no result, because a report uses
// only sums that agree with its own.
type ZoneData func(zone string, recorded *ledger.RecordedOffsets, untilNs int64) ledger.Calendar

// CacheWarmer fills a SumStore in the background, before reports need it. It visits each full block
// of the history once, oldest first. Unless the block's sums are stored already, it adds them up as
// a trial balance with the chart's present groups would. It does not return to a block that was damaged
// or could not be stored, unless a split or a change of the calendar or the groups makes it start over.
//
// A cross-shard transfer counts at the row of its commit, so a block never waits for unfinished
// transfers.
//
// A CacheWarmer belongs to the event loop and to one State. The zero value is ready to use.
type CacheWarmer struct {
	version shard.Version
	chart   shard.ChartGroups
	zone    zoneKey
	done    summedRows
	// disabled is set once a block has more groups of customer accounts than a report can show.
	// Reports must then combine accounts with patterns, so they cannot use these sums.
	disabled bool
	groups   *groupCache // nil until the first job; only the running job uses it
}

// zoneKey changes whenever a chart's calendar may have changed.
type zoneKey struct {
	name    string
	offsets int
}

// summedRows describes the blocks that have been summed, which cover the rows [0, end). The other
// fields are as in daySums, but calendar is nil until there is a payment.
type summedRows struct {
	end             uint64
	firstNs, lastNs int64
	calendar        ledger.Calendar
}

func (r *summedRows) include(d *daySums, c ledger.Calendar) {
	if d.firstNs > d.lastNs {
		return
	}
	if r.calendar == nil {
		r.firstNs = d.firstNs
	}
	r.firstNs = min(r.firstNs, d.firstNs)
	r.lastNs = max(r.lastNs, d.lastNs)
	r.calendar = c.Between(r.firstNs, r.lastNs)
}

// agree reports whether c assigns the summed payments to the same days as the calendar that was
// used for them.
func (r *summedRows) agree(c ledger.Calendar) bool {
	return r.calendar == nil || slices.Equal(r.calendar, c.Between(r.firstNs, r.lastNs))
}

// BlockRows returns the number of rows in a block of stored sums.
func (v *View) BlockRows() uint64 { return uint64(v.budget()) }

// Next returns the next job, or nil if there is nothing to do. Done must have been called for the
// previous job.
func (s *CacheWarmer) Next(v *View, zones ZoneData) *SumJob {
	if s.version != v.State.Version() || !slices.Equal(s.chart, v.State.Groups()) {
		*s = CacheWarmer{version: v.State.Version(), chart: v.State.Groups()}
	}
	rows := v.State.RowCount()
	if s.disabled || rows < v.BlockRows() {
		return nil
	}
	name, offsets := v.State.Zone()
	zone := zoneKey{name, len(offsets.Entries)}
	if zone == s.zone && s.done.end+v.BlockRows() > rows {
		return nil
	}
	s.zone = zone
	if s.groups == nil {
		s.groups = new(groupCache)
	}
	return &SumJob{
		next: *s, zones: zones, offsets: offsets, nowNs: v.State.TimeNs(),
		rows: rows, names: v.State.Names(), stored: v.preparedSums(),
	}
}

// Done records how far a job came. It must be called even if a damaged block has interrupted the
// job.
func (s *CacheWarmer) Done(j *SumJob) { *s = j.next }

// SumJob checks the stored sums of some blocks, and adds up at most one block.
type SumJob struct {
	next    CacheWarmer // the warmer's state after the job
	zones   ZoneData
	offsets ledger.RecordedOffsets
	nowNs   int64
	rows    uint64 // length of the history when names was taken; later rows may have newer accounts
	names   *ledger.Names
	stored  storedSums
}

// Run does the reading, outside the event loop.
func (j *SumJob) Run(a *ledger.Archive) {
	// Extend the calendar by a day, because a commit time can come from a shard whose clock is
	// ahead.
	calendar := j.zones(j.next.zone.name, &j.offsets, j.nowNs+ledger.DayNs)
	span := &ledger.Span{KnownNs: math.MaxInt64, Calendar: calendar}
	done := &j.next.done
	if !done.agree(calendar) {
		*done = summedRows{}
	}
	size := j.stored.blockRows
	for spent := 0; spent < int(size) && done.end+size <= j.rows; {
		rows := ledger.RowRange{From: done.end, To: done.end + size}
		done.end = rows.To // advance first, because reading a damaged block panics
		sums := j.stored.load(a, rows, span)
		if sums == nil {
			done.include(j.read(a, span, rows), calendar)
			return
		}
		done.include(sums, calendar)
		spent += j.stored.cost(sums)
	}
}

// read adds up a block, and stores its sums if reports can use them.
func (j *SumJob) read(a *ledger.Archive, span *ledger.Span, rows ledger.RowRange) *daySums {
	block := readTrialBlock(a, &groupFinder{names: j.names, chart: j.next.chart, cache: j.next.groups}, span, rows)
	j.next.disabled = block.groups() > serverapi.MaxGroups
	j.stored.save(a, block)
	return block.daySums
}
