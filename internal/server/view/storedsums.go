package view

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/support/invariant"
)

// sumsFormat is the version of the stored sums. Raise it whenever their encoding changes, or the
// way in which rows are added up or accounts are grouped. Sums of any other version are rebuilt.
const sumsFormat = 1

// maxStoredBlocks is the most stored blocks that one scan loads. Each may have to wait for the disk.
const maxStoredBlocks = 256

// allNames is the pattern that puts all named accounts into one group. Clients use it for income
// statements.
const allNames = "*"

// SumStore keeps the encoded sums of the history's blocks across restarts. Scans call it
// concurrently, outside the event loop. series is empty for the sums that the CacheWarmer prepares.
type SumStore interface {
	// Get returns nil, or the undamaged argument of an earlier Put on this server. The caller
	// checks that it is the right one.
	Get(series string, row uint64) []byte
	// Put may drop the sums, at once or later.
	Put(series string, row uint64, sums []byte)
}

// storedSums loads and saves the sums of whole blocks, for one grouping of the accounts.
type storedSums struct {
	store    SumStore // may be nil
	grouping string   // see groupingText
	// prepared is the grouping that the CacheWarmer uses: the chart's present groups, without patterns.
	prepared  string
	blockRows uint64
}

func (v *View) storedSums(patterns shard.Grouping, chart shard.ChartGroups) storedSums {
	return storedSums{
		store: v.SumStore, grouping: groupingText(patterns, chart), prepared: groupingText(nil, v.State.Groups()), blockRows: v.BlockRows(),
	}
}

// preparedSums returns the sums that the CacheWarmer stores.
func (v *View) preparedSums() storedSums { return v.storedSums(nil, v.State.Groups()) }

// groupingText identifies a grouping, as in "shop-* ana:*;+*:principal;*:wallet".
func groupingText(patterns shard.Grouping, chart shard.ChartGroups) string {
	parts := []string{strings.Join(patterns, " ")}
	for _, g := range chart {
		parts = append(parts, markAsset(g.Pattern, g.Asset))
	}
	return strings.Join(parts, ";")
}

// series returns the name under which the store has the sums.
func (s storedSums) series() string {
	if s.grouping == s.prepared {
		return ""
	}
	return cmp.Or(s.grouping, ";") // for a period that was closed before the chart had groups
}

// keeps reports whether the sums of some rows belong in the store. The rows must lie in one block.
func (s storedSums) keeps(rows ledger.RowRange) bool {
	return s.store != nil && rows.To-rows.From == s.blockRows
}

// load returns the sums of some rows, or nil unless they give the same result for the span as
// reading those rows does. If the pattern allNames has no sums of its own, load derives them from
// those that the CacheWarmer prepares.
func (s storedSums) load(a *ledger.Archive, rows ledger.RowRange, span *ledger.Span) *daySums {
	sums := s.loadOwn(a, rows, span)
	if sums != nil || s.grouping != allNames {
		return sums
	}
	s.grouping = s.prepared
	sums = s.loadOwn(a, rows, span)
	if sums != nil {
		sums.mergeNamedGroups()
	}
	return sums
}

// loadOwn is like load, but uses only the sums that were stored for s.grouping.
func (s storedSums) loadOwn(a *ledger.Archive, rows ledger.RowRange, span *ledger.Span) *daySums {
	if !s.keeps(rows) {
		return nil
	}
	raw := s.store.Get(s.series(), rows.From)
	if raw == nil {
		return nil
	}
	a.Pause()
	raw, bound := bytes.CutPrefix(raw, s.binding(a, rows))
	if !bound {
		invariant.Sometimes("view: stored sums belong to other rows, patterns or placement")
		return nil
	}
	sums, err := decodeDaySums(raw)
	if err != nil || !sums.serves(span) {
		return nil
	}
	return sums
}

// cost returns the time that loading and adding up sums takes, in units of reading one row.
func (s storedSums) cost(sums *daySums) int { return int(s.blockRows/maxStoredBlocks) + sums.cost() }

// save stores the sums of a whole block, unless they have more groups than a report can show.
func (s storedSums) save(a *ledger.Archive, block *trialBlock) {
	if s.keeps(block.rows) && block.groups() <= serverapi.MaxGroups {
		s.store.Put(s.series(), block.rows.From, block.appendTo(s.binding(a, block.rows)))
	}
}

// binding returns the bytes with which a block's stored sums begin. They name everything that the
// sums depend on, except for the calendar and the known-at time, which daySums.serves checks.
func (s storedSums) binding(a *ledger.Archive, rows ledger.RowRange) []byte {
	b := binary.AppendUvarint(nil, sumsFormat)
	// A split changes which debits and credits belong to this shard.
	b = binary.AppendUvarint(b, uint64(a.Shard()))
	b = binary.AppendUvarint(b, uint64(a.Table().Version()))
	b = binary.AppendUvarint(b, rows.From)
	b = binary.AppendUvarint(b, rows.To)
	b = appendText(b, s.grouping)
	// The last row has its entry's index, term and time, and two Raft logs that share an entry share
	// all earlier ones. The row's record is left out, because it can have text that must be erasable.
	return append(b, a.Raw(nil, rows.To-1, 1)[ledger.RecordSize:]...)
}
