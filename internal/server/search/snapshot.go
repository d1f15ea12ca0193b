package search

import (
	"cmp"
	"iter"

	"github.com/cockroachdb/pebble/v2"

	"raftbank/internal/core/ledger"
)

// snapshot is the index as one query sees it. Without a usable database it covers no rows.
type snapshot struct {
	db        *database
	storedEnd uint64       // rows before it are read from db, later ones from memory
	late      []lateCommit // of the segments in memory
	rows      uint64       // number of history rows that the snapshot covers
	iterators []*pebble.Iterator
	err       error // the first failure to read db, after which results are incomplete
}

// snapshot brings the index up to date and returns a snapshot, which the caller must release. The
// segments in memory can change afterwards, so the callback take receives them, oldest first, and
// must copy the slices that the query needs. take runs under the lock and must not read the
// database.
func (x *Index) snapshot(a *ledger.Archive, take func(s *snapshot, recent []*segment)) *snapshot {
	x.catchUp(a)
	return x.currentSnapshot(take)
}

// currentSnapshot is snapshot for the rows that are already indexed.
func (x *Index) currentSnapshot(take func(s *snapshot, recent []*segment)) *snapshot {
	x.mu.Lock()
	defer x.mu.Unlock()
	s := &snapshot{}
	var recent []*segment
	if x.verified {
		x.db.users.Add(1)
		s.db = x.db
		s.storedEnd = cmp.Or(x.sealed, x.open).first
		s.rows = x.open.end.rows
		if x.sealed != nil {
			recent = append(recent, x.sealed)
		}
		recent = append(recent, x.open)
	}
	for _, segment := range recent {
		s.late = append(s.late, segment.late...)
	}
	take(s, recent)
	return s
}

// release ends the use of the database. If a read has failed, it causes a rebuild.
func (s *snapshot) release() {
	if s.db == nil {
		return
	}
	for _, it := range s.iterators {
		s.err = cmp.Or(s.err, it.Close())
	}
	if s.err != nil {
		s.db.fail(s.err)
	}
	s.db.users.Done()
}

// stored returns the values stored under a name, in the span of row from and in all later spans.
func (s *snapshot) stored(n name, from uint64) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		it := s.newIterator()
		for span := from / spanRows; it != nil && span*spanRows < s.storedEnd; span++ {
			it.SetBounds(n.prefix(span), n.key(span, spanRows))
			for ok := it.First(); ok && firstRowOf(it.Key()) < s.storedEnd; ok = it.Next() {
				if !yield(it.Value()) {
					return
				}
			}
			s.err = cmp.Or(s.err, it.Error())
		}
	}
}

// newIterator returns an iterator that release closes, or nil if there is nothing to read.
func (s *snapshot) newIterator() *pebble.Iterator {
	if s.storedEnd == 0 || s.err != nil {
		return nil
	}
	it, err := s.db.pebble.NewIter(nil)
	s.err = err
	if err != nil {
		return nil
	}
	s.iterators = append(s.iterators, it)
	return it
}
