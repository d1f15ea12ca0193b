package shard

import (
	"cmp"
	"fmt"
	"slices"
)

// Range is an inclusive range of account numbers. The zero Range is empty.
type Range struct {
	First, Last Account
}

// Contains reports whether a is in the range.
func (r Range) Contains(a Account) bool { return a != 0 && r.First <= a && a <= r.Last }

// Len returns the number of accounts in the range.
func (r Range) Len() uint64 {
	if r == (Range{}) {
		return 0
	}
	return uint64(r.Last-r.First) + 1
}

// String returns "first-last", or "none".
func (r Range) String() string {
	if r == (Range{}) {
		return "none"
	}
	return fmt.Sprintf("%d-%d", r.First, r.Last)
}

// Assignment assigns a range of founding accounts to a shard. Those are the accounts that are
// created together with the bank, and have numbers but no names.
type Assignment struct {
	Shard ID
	Range Range
}

// byAccount orders assignments by their first account.
func byAccount(a, b Assignment) int {
	return cmp.Or(cmp.Compare(a.Range.First, b.Range.First), cmp.Compare(a.Shard, b.Shard))
}

// Map is one version of the placement table, which assigns accounts to shards. It is immutable. The
// zero Map has no shards.
type Map struct {
	founding []Assignment // the ranges at FirstVersion, in account order
	splits   []Split

	// The following fields are derived from those above.
	rows  []row        // in table order, which is also the order of the series
	parts []Assignment // the ranges that are not empty, in account order
}

// row is one shard's founding accounts and its inclusive range of series.
type row struct {
	shard                   ID
	accounts                Range
	firstSeries, lastSeries uint32
}

// NewMap builds a bank's founding map from assignments in any order, one for each shard. It fails
// if a range is empty or reversed, if ranges overlap, if a shard appears twice, or if a number is
// too high for a founding account.
func NewMap(parts []Assignment) (Map, error) {
	sorted := slices.Clone(parts)
	slices.SortFunc(sorted, byAccount)
	seen := map[ID]bool{}
	for i, p := range sorted {
		switch {
		case p.Shard == 0:
			return Map{}, fmt.Errorf("accounts %s: shard number must be 1 or more", p.Range)
		case p.Range.First == 0 || p.Range.Last < p.Range.First:
			return Map{}, fmt.Errorf("shard %s: range %s is empty, reversed or starts at 0", p.Shard, p.Range)
		case p.Range.Last >= seriesSize:
			return Map{}, fmt.Errorf("shard %s: range %s: numbers from %d up are reserved for accounts that are opened later", p.Shard, p.Range, seriesSize)
		case seen[p.Shard]:
			return Map{}, fmt.Errorf("shard %s has more than one range", p.Shard)
		case i > 0 && sorted[i-1].Range.Last >= p.Range.First:
			return Map{}, fmt.Errorf("accounts %d-%d belong to both %s and %s",
				p.Range.First, min(p.Range.Last, sorted[i-1].Range.Last), sorted[i-1].Shard, p.Shard)
		}
		seen[p.Shard] = true
	}
	return foundingMap(sorted), nil
}

// foundingMap builds the map from parts, which must be valid and sorted in account order.
func foundingMap(parts []Assignment) Map {
	m := Map{founding: parts, rows: foundingRows(parts)}
	m.index()
	return m
}

// foundingRows orders the shards by id, and divides the series among them in equal ranges.
func foundingRows(parts []Assignment) []row {
	rows := make([]row, len(parts))
	for i, p := range parts {
		rows[i] = row{shard: p.Shard, accounts: p.Range}
	}
	slices.SortFunc(rows, func(a, b row) int { return cmp.Compare(a.shard, b.shard) })
	before := func(i int) uint32 { return uint32((i*Series + len(rows) - 1) / len(rows)) }
	for i := range rows {
		rows[i].firstSeries, rows[i].lastSeries = before(i)+1, before(i+1)
	}
	return rows
}

// index derives m.parts from m.rows.
func (m *Map) index() {
	for _, r := range m.rows {
		if r.accounts.Len() > 0 {
			m.parts = append(m.parts, Assignment{Shard: r.shard, Range: r.accounts})
		}
	}
	slices.SortFunc(m.parts, byAccount)
}

// Version returns the version of the table, which every request carries.
func (m Map) Version() Version { return FirstVersion + Version(len(m.splits)) }

// Assignments returns the ranges of founding accounts in account order. A shard that came from a
// split may have none. The caller must not change them.
func (m Map) Assignments() []Assignment { return m.parts }

// Shard returns the shard that stores a, and whether there is one. For a company account it returns
// false, because every shard has a share of it.
func (m Map) Shard(a Account) (ID, bool) { return shardOf(m.rows, m.parts, a) }

// shardOf implements Map.Shard. As a separate function, it lets the compiler inline that method
// without copying the map. It runs several times for each payment, so its binary searches are
// written by hand to avoid branches on the account, which the CPU could not predict.
func shardOf(rows []row, parts []Assignment, a Account) (ID, bool) {
	if a >= seriesSize {
		return seriesShard(rows, a.Series())
	}
	if len(parts) == 0 {
		return 0, false
	}
	at := 0
	for n := len(parts); n > 1; n -= n / 2 {
		at += n / 2 * oneIf(parts[at+n/2].Range.First <= a)
	}
	if p := &parts[at]; p.Range.First <= a && a <= p.Range.Last {
		return p.Shard, true
	}
	return 0, false
}

// seriesShard returns the shard that has a series, and whether any does.
func seriesShard(rows []row, series uint32) (ID, bool) {
	if series == 0 || len(rows) == 0 {
		return 0, false
	}
	at := 0
	for n := len(rows); n > 1; n -= n / 2 {
		at += n / 2 * oneIf(rows[at+n/2-1].lastSeries < series)
	}
	return rows[at].shard, true
}

func oneIf(b bool) int {
	if b {
		return 1
	}
	return 0
}

// Single reports whether the table has only one shard.
func (m *Map) Single() bool { return len(m.rows) == 1 }

// First returns the first shard of the table. It has the lowest id, and no split changes it.
func (m Map) First() ID { return m.rows[0].shard }

// Shards returns all shards in table order: the founding shards by id, with each new shard placed
// directly after the one that it came from.
func (m Map) Shards() []ID {
	ids := make([]ID, len(m.rows))
	for i, r := range m.rows {
		ids[i] = r.shard
	}
	return ids
}

// Position returns the index of a shard in table order, or -1 if the map does not have it.
func (m Map) Position(id ID) int {
	return slices.IndexFunc(m.rows, func(r row) bool { return r.shard == id })
}

// highest returns the highest id of a shard.
func (m Map) highest() ID { return slices.Max(m.Shards()) }

// Range returns the founding accounts that a shard holds, and whether the map knows the shard.
func (m Map) Range(id ID) (Range, bool) {
	if i := m.Position(id); i >= 0 {
		return m.rows[i].accounts, true
	}
	return Range{}, false
}

// Series returns the first and the last series that a shard holds, or zeros for an unknown shard.
func (m Map) Series(id ID) (first, last uint32) {
	if i := m.Position(id); i >= 0 {
		return m.rows[i].firstSeries, m.rows[i].lastSeries
	}
	return 0, 0
}

// Equal reports whether both maps have the same founding ranges and the same splits.
func (m Map) Equal(o Map) bool {
	return slices.Equal(m.founding, o.founding) && slices.EqualFunc(m.splits, o.splits, Split.Same)
}

// String lists the ranges of founding accounts, for example "C1 1-1000, C2 1001-2000".
func (m Map) String() string {
	var s string
	for i, p := range m.parts {
		if i > 0 {
			s += ", "
		}
		s += p.Shard.String() + " " + p.Range.String()
	}
	return s
}
