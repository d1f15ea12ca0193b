package search

import (
	"slices"
	"time"

	"raftbank/internal/core/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/server/view"
)

const (
	// searchTime is how long one query searches. The client then continues it with another.
	searchTime = 100 * time.Millisecond
	// maxTerms limits the hashes that are looked up. Further ones are only checked against the rows.
	maxTerms = 32
)

// Search implements view.SearchIndex. The query must be valid.
func (x *Index) Search(a *ledger.Archive, q *api.SearchQuery, named []uint64, oldestPrepared uint64) (out view.Matches) {
	s := x.snapshot(a, nil)
	defer s.release()
	deadline, m := time.Now().Add(searchTime), newMatcher(q, named)
	from, floor := a.Len(), uint64(0)
	if q.Before != 0 {
		from = min(from, q.Before)
	}
	// Rows that the index lacks matter for words and accounts, and for votes before the period.
	out.Behind = s.rows < from && !m.listsAll() || s.rows < a.Len() && q.FromNs != 0
	if q.ToNs != 0 {
		from = min(from, rowsDatedBefore(a, q.ToNs))
	}
	if q.FromNs != 0 {
		floor = min(s.oldestVote(firstRowSince(a, q.FromNs)), oldestPrepared)
	}
	for set := s.candidates(m, deadline); ; {
		if from = set.seek(from, floor); from == 0 {
			break
		}
		if match, ok := m.match(a, from-1); ok {
			out.Found = append(out.Found, match)
		}
		if from--; len(out.Found) == q.Limit || time.Now().After(deadline) {
			out.Next = from
			break
		}
	}
	out.Behind = out.Behind || s.err != nil
	return out
}

// candidates returns a set with all indexed rows that match.
func (s *snapshot) candidates(m *matcher, deadline time.Time) rowSet {
	q := m.query
	all := &intersection{deadline: deadline}
	require := func(t term) { all.sets = append(all.sets, s.termSet(t.list(), []uint32{t.tag()})) }
	series := q.Series
	if series == 0 {
		series = shard.Account(q.Account).Series()
	}
	for _, hash := range m.hashes[:min(len(m.hashes), maxTerms)] {
		require(wordTerm(hash, series))
	}
	if q.Account != 0 {
		require(accountTerm(shard.Account(q.Account)))
	}
	if q.Series != 0 {
		var tags []uint32
		for _, a := range q.Accounts {
			tags = append(tags, accountTerm(shard.Account(a)).tag())
		}
		all.sets = append(all.sets, s.termSet(seriesLists+listID(q.Series), tags))
	}
	for _, p := range m.patterns() {
		if p.letters != "" {
			all.sets = append(all.sets, s.spellingSet(p, series, deadline))
		}
	}
	switch {
	case q.Holds:
		require(newTerm(holdList, 0))
	case m.listsAll():
		all.sets = append(all.sets, marked{s.termSet(paymentList, nil)})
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
		return union{rowsFrom(s.rows), all}
	}
	return union{named, all}
}

// rowsDatedBefore returns a number of rows that includes the first row of every payment that is dated
// before a time. A payment is not dated before its first row, unless a restore has written a lost
// side again. Those rows all have the same time, and their dates are after the rows that survived.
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
