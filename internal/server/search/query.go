package search

import (
	"slices"
	"time"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
)

const (
	// searchTime is how long one query searches. The client continues the search with another
	// query.
	searchTime = 100 * time.Millisecond
	// maxTerms limits the hashes that are looked up in the index. The remaining conditions are only
	// checked against the rows.
	maxTerms = 32
)

// Search implements view.SearchIndex. The query must be valid.
func (x *Index) Search(a *ledger.Archive, q *serverapi.SearchQuery, named []uint64, oldestPrepared uint64) (out view.Matches) {
	m := newMatcher(q, named)
	var set rowSet
	var deadline time.Time
	s := x.snapshot(a, func(s *snapshot, recent []*segment) {
		deadline = time.Now().Add(searchTime)
		set = lookup{s, recent, deadline}.candidates(m)
	})
	defer s.release()
	from, floor := a.Len(), uint64(0)
	if q.Before != 0 {
		from = min(from, q.Before)
	}
	// A lagging index can miss matches in two cases: the query has a filter that needs the index,
	// or its period has a start, for which oldestVote needs all recent commits.
	out.Behind = s.rows < from && !m.listsAll() || s.rows < a.Len() && q.EarliestNs() != 0
	if q.ToNs != 0 { // q.Days gives no such bound, because any later row can be backdated
		from = min(from, rowsDatedBefore(a, q.ToNs))
	}
	if q.EarliestNs() != 0 {
		floor = min(s.oldestVote(firstRowSince(a, q.EarliestNs())), oldestPrepared)
	}
	for {
		if from = set.seek(from, floor); from == 0 {
			break
		}
		a.Pause()
		if match, ok := m.match(a, from-1); ok {
			out.Found = append(out.Found, match)
		}
		from--
		if len(out.Found) == q.Limit || time.Now().After(deadline) {
			out.Next = from
			break
		}
	}
	out.Behind = out.Behind || s.err != nil
	return out
}

// lookup builds the rowSets of one search. Building them reads nothing from the database, and the
// finished sets do not refer to the segments.
type lookup struct {
	snapshot *snapshot
	recent   []*segment
	deadline time.Time
}

// candidates returns a set with all indexed rows that match.
func (l lookup) candidates(m *matcher) rowSet {
	q := m.query
	all := &intersection{deadline: l.deadline}
	require := func(t term) { all.sets = append(all.sets, l.termSet(t)) }
	// The owner's set is first, so that a search that runs out of time stops at one of the owner's
	// rows. The search's cursor would otherwise reveal which payments of other owners have a word.
	if q.Series != 0 {
		var tags []uint16
		for _, a := range q.Accounts {
			tags = append(tags, accountTerm(shard.Account(a)).tag())
		}
		all.sets = append(all.sets, l.listSet(seriesLists+listID(q.Series), tags))
	}
	if q.Account != 0 && !q.Declined {
		require(accountTerm(shard.Account(q.Account)))
	}
	if q.Actor != "" {
		all.sets = append(all.sets, marked{l.termSet(actorTerm(q.Actor))})
	}
	for _, hash := range m.hashes[:min(len(m.hashes), maxTerms)] {
		require(wordTerm(hash))
	}
	for _, p := range m.patterns() {
		if p.letters != "" {
			all.sets = append(all.sets, l.spellingSet(p))
		}
	}
	switch {
	case q.Declined:
		require(declineTerm(shard.Account(q.Account), q.Holds))
	case q.Holds:
		require(newTerm(holdList, 0))
	case m.listsAll():
		all.sets = append(all.sets, marked{l.listSet(paymentList, nil)})
	}
	var named positions
	for _, row := range m.named {
		named = append(named, row+1)
	}
	slices.Sort(named)
	switch {
	case slices.ContainsFunc(m.patterns(), (*pattern).wordless):
		return named
	case m.listsAll():
		return union{rowsFrom(l.snapshot.rows), all}
	}
	return union{named, all}
}

// rowsDatedBefore returns a row count n such that every payment dated before timeNs begins in the
// first n rows.
//
// A payment is normally not dated before its first row. The exception is a payment whose side on
// this shard was lost and then written again by a restore. The rows that a restore writes all have
// the same time, and are dated after the rows that survived. It is therefore enough to include the
// first row at or after timeNs, and all rows with the same time as that row.
func rowsDatedBefore(a *ledger.Archive, timeNs int64) uint64 {
	next := firstRowSince(a, timeNs)
	if next == a.Len() {
		return next
	}
	var r ledger.Row
	a.Read(next, &r)
	return a.RowsUntil(r.TimeNs)
}

// firstRowSince returns the first row that was written at or after a time, or the number of rows.
func firstRowSince(a *ledger.Archive, timeNs int64) uint64 { return a.RowsUntil(max(timeNs, 0) - 1) }
