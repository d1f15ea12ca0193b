package view

import (
	"math"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

// daySums has the payments of a range of rows, added up by day and by line of the trial balance.
// Because days are kept apart, reports of any period can use it.
type daySums struct {
	lines []serverapi.TrialKey // Group is a shard.Grouping key, not a display name
	cells []dayCell
	// firstNs and lastNs are the earliest and the latest commit time. Without payments, firstNs is the
	// greater one.
	firstNs, lastNs int64
	// calendar was used to assign a day to payments without an effective date. knownNs is the
	// "known at" time of the report that computed the sums; later commits are in separate cells.
	calendar ledger.Calendar
	knownNs  int64
}

type dayCell struct {
	cellKey
	sum ledger.Sum
}

type cellKey struct {
	line  int32 // index in daySums.lines
	day   ledger.Day
	debit bool
	late  bool // committed after daySums.knownNs
}

// addTo adds the cell to debits at index 0, or to credits at index 1.
func (c *dayCell) addTo(sums *[2]ledger.Sum) {
	if c.debit {
		sums[0].AddSum(c.sum)
	} else {
		sums[1].AddSum(c.sum)
	}
}

// serves reports whether using the sums for a span gives the same result as reading their rows.
func (d *daySums) serves(span *ledger.Span) bool {
	switch {
	case span.KnownNs < d.firstNs: // the span excludes all these payments, so their days do not matter
		return true
	case span.KnownNs < d.lastNs && span.KnownNs != d.knownNs:
		return false
	}
	return slices.Equal(d.calendar, span.Calendar.Between(d.firstNs, d.lastNs))
}

// after is Span.After for a cell. It requires that d.serves(span) is true.
func (d *daySums) after(c *dayCell, span *ledger.Span) bool {
	return c.day > span.To || span.KnownNs < d.firstNs || c.late && span.KnownNs < d.lastNs
}

// anyDuring reports whether any payment counts in a span. It requires that d.serves(span) is true.
func (d *daySums) anyDuring(span *ledger.Span) bool {
	for i := range d.cells {
		c := &d.cells[i]
		if c.day >= span.From && !d.after(c, span) {
			return true
		}
	}
	return false
}

// groups returns how many of the lines are groups of customers.
func (d *daySums) groups() (n int) {
	for i := range d.lines {
		if d.lines[i].Group != "" {
			n++
		}
	}
	return n
}

// mergeNamedGroups moves all named accounts into the group allNames, as liabilities. Several lines can
// then have the same key, and trialSums adds them together.
func (d *daySums) mergeNamedGroups() {
	for i := range d.lines {
		line := &d.lines[i]
		if line.Group != "" && line.Group != shard.GroupNumbered {
			line.Group = allNames
			line.Asset = false
		}
	}
}

// cost returns the time that adding up the sums takes, in units of reading one row.
func (d *daySums) cost() int { return 1 + len(d.lines)/4 + len(d.cells)/16 }

// sliceBytes estimates the memory of the slices.
func (d *daySums) sliceBytes() int { return 32*(cap(d.lines)+cap(d.cells)) + 16*cap(d.calendar) }

// dayAdder builds daySums.
type dayAdder struct {
	span  *ledger.Span
	sums  daySums
	lines map[serverapi.TrialKey]int32
	cells map[cellKey]int32
	// recent caches the index of the last cell used for the debits and for the credits of each
	// line. Lines whose indexes are equal modulo fewLines share a slot.
	recent [2 * fewLines]int32
}

// fewLines is how many lines are searched linearly before the map is used. Most blocks have no more
// lines than that.
const fewLines = 8

func newDayAdder(span *ledger.Span) *dayAdder {
	return &dayAdder{
		span:  span,
		sums:  daySums{firstNs: math.MaxInt64, lastNs: math.MinInt64, knownNs: span.KnownNs},
		lines: map[serverapi.TrialKey]int32{},
		cells: map[cellKey]int32{},
	}
}

// payment records a payment's commit time, and returns the key of its cells. The caller fills in
// the fields line and debit.
func (d *dayAdder) payment(b *ledger.Booked) cellKey {
	d.sums.firstNs = min(d.sums.firstNs, b.CommitNs)
	d.sums.lastNs = max(d.sums.lastNs, b.CommitNs)
	return cellKey{day: d.span.DayOf(b), late: b.CommitNs > d.span.KnownNs}
}

// line returns the index of a line, which it adds if necessary.
func (d *dayAdder) line(key serverapi.TrialKey) int32 {
	for i := range min(len(d.sums.lines), fewLines) {
		if l := &d.sums.lines[i]; l.Account == key.Account && l.Currency == key.Currency && l.Group == key.Group && l.Asset == key.Asset {
			return int32(i)
		}
	}
	at, ok := d.lines[key]
	if !ok {
		at = int32(len(d.sums.lines))
		d.lines[key] = at
		d.sums.lines = append(d.sums.lines, key)
	}
	return at
}

func (d *dayAdder) add(key cellKey, debit bool, amount ledger.Amount) {
	key.debit = debit
	place := key.line % fewLines
	if debit {
		place += fewLines
	}
	at := &d.recent[place]
	if len(d.sums.cells) == 0 || d.sums.cells[*at].cellKey != key {
		*at = d.cell(key)
	}
	d.sums.cells[*at].sum.Add(amount)
}

// cell returns the index of a cell, which it adds if necessary.
func (d *dayAdder) cell(key cellKey) int32 {
	at, ok := d.cells[key]
	if !ok {
		at = int32(len(d.sums.cells))
		d.cells[key] = at
		d.sums.cells = append(d.sums.cells, dayCell{cellKey: key})
	}
	return at
}

// finish returns the sums, without spare capacity.
func (d *dayAdder) finish() *daySums {
	sums := d.sums
	sums.lines = slices.Clone(sums.lines)
	sums.cells = slices.Clone(sums.cells)
	sums.calendar = d.span.Calendar.Between(sums.firstNs, sums.lastNs)
	return &sums
}
