package search

import (
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// rowSet is a set of rows that is read newest first. A row's position is its number plus 1, so that
// 0 can mean "no row".
type rowSet interface {
	// seek returns the highest position in (floor, from], or 0. from never increases between calls.
	// An implementation that runs out of time may return a position that is not in the set, as long
	// as it skips none that is.
	seek(from, floor uint64) uint64
}

// positions is a rowSet in memory, in ascending order.
type positions []uint64

func (p positions) seek(from, floor uint64) uint64 {
	if p = p.upTo(from); len(p) > 0 && p[len(p)-1] > floor {
		return p[len(p)-1]
	}
	return 0
}

// upTo returns the positions that are at most from. It is fastest if it has to drop only a few.
func (p positions) upTo(from uint64) positions {
	for range 8 {
		if len(p) == 0 || p[len(p)-1] <= from {
			return p
		}
		p = p[:len(p)-1]
	}
	end, _ := slices.BinarySearch(p, from+1)
	return p[:end]
}

// rowsFrom is the set of all rows from a given row onwards.
type rowsFrom uint64

func (r rowsFrom) seek(from, floor uint64) uint64 {
	if from > max(floor, uint64(r)) {
		return from
	}
	return 0
}

// marked expands each row of a set into the markRows rows that start there.
type marked struct{ marks rowSet }

func (m marked) seek(from, floor uint64) uint64 {
	mark := m.marks.seek(from, floor-min(floor, markRows-1))
	if mark == 0 || from <= floor {
		return 0
	}
	return min(from, mark+markRows-1)
}

// union has the rows that are in any of its sets. Sets that are cheap to read should come first.
type union []rowSet

func (u union) seek(from, floor uint64) (found uint64) {
	for _, set := range u {
		found = max(found, set.seek(from, max(floor, found)))
	}
	return found
}

// intersection has the rows that are in all of its sets. Each set skips to where the previous set
// stopped, so the postings of a common word are read only near the rows of a rare word. After the
// deadline, seek returns a row of the first set, which the other sets may lack.
type intersection struct {
	sets     []rowSet
	deadline time.Time
}

func (n *intersection) seek(from, floor uint64) uint64 {
	for i, agreeing := 0, 0; agreeing < len(n.sets); i++ {
		switch next := n.sets[i%len(n.sets)].seek(from, floor); {
		case next == 0:
			return 0
		case next == from:
			agreeing++
		default:
			from, agreeing = next, 1
		}
		if i > 0 && i%(32*len(n.sets)) == 0 && time.Now().After(n.deadline) {
			break
		}
	}
	return from
}

// termSet returns the rows that have a term.
func (l lookup) termSet(t term) rowSet { return l.listSet(t.list(), []uint16{t.tag()}) }

// listSet returns the rows that have a posting in the list with any of the given tags. nil matches
// every tag. For a list of words, the caller must pass exactly one tag.
func (l lookup) listSet(list listID, tags []uint16) rowSet {
	slices.Sort(tags)
	var u union
	for _, s := range slices.Backward(l.recent) {
		if runs := slices.Collect(s.runs(list)); len(runs) > 0 {
			u = append(u, &recentSet{runs: runs, span: s.first / spanRows, tagged: list.tagged(), tags: tags})
		}
	}
	s := l.snapshot
	if list < seriesLists {
		u = append(u, &storedSet{snapshot: s, name: frequentName(newTerm(list, tags[0])), unread: s.storedEnd})
	}
	return append(u, &storedSet{snapshot: s, name: listName(list), tagged: list.tagged(), tags: tags, unread: s.storedEnd})
}

func hasTag(tags []uint16, tag uint16) bool {
	if len(tags) <= 1 {
		return tags == nil || tags[0] == tag
	}
	_, found := slices.BinarySearch(tags, tag)
	return found
}

// recentSet reads one list of a segment in memory, a run at a time.
type recentSet struct {
	runs   []run // not yet read, oldest first
	span   uint64
	tagged bool
	tags   []uint16
	loaded positions // of the run that was read last
}

func (r *recentSet) seek(from, floor uint64) uint64 {
	for r.loaded = r.loaded.upTo(from); len(r.loaded) == 0 && len(r.runs) > 0; r.runs = r.runs[:len(r.runs)-1] {
		if last := r.runs[len(r.runs)-1]; r.span*spanRows+uint64(last.first) < from {
			r.loaded = last.appendPositions(r.loaded, r.span, r.tagged, r.tags).upTo(from)
		}
	}
	return r.loaded.seek(from, floor)
}

// storedSet reads the values of one name from the database, a run at a time.
type storedSet struct {
	snapshot *snapshot
	name     name
	tagged   bool
	tags     []uint16
	iterator *pebble.Iterator
	adjacent bool      // the iterator is at the run that begins at row unread
	loaded   positions // of the run that was read last
	unread   uint64    // the rows before this one have not been read
}

func (s *storedSet) seek(from, floor uint64) uint64 {
	for {
		s.loaded = s.loaded.upTo(from)
		if found := s.loaded.seek(from, floor); found != 0 {
			return found
		}
		if min(from, s.unread) <= floor || !s.load(min(from, s.unread)) {
			return 0
		}
	}
}

// load reads the newest run that begins at or before row before-1. It looks only in that row's
// span.
func (s *storedSet) load(before uint64) bool {
	if s.iterator == nil {
		s.iterator = s.snapshot.newIterator()
	}
	if s.snapshot.err != nil {
		return false
	}
	it, span := s.iterator, (before-1)/spanRows
	if s.adjacent && before == s.unread && before%spanRows != 0 {
		s.adjacent = it.Prev()
	} else {
		it.SetBounds(s.name.prefix(span), s.name.key(span, before-span*spanRows))
		s.adjacent = it.Last()
	}
	s.loaded, s.unread = s.loaded[:0], span*spanRows
	if s.adjacent {
		s.unread = firstRowOf(it.Key())
		s.loaded = storedRun(it.Key(), it.Value()).appendPositions(s.loaded, span, s.tagged, s.tags)
	}
	s.snapshot.err = it.Error()
	return s.snapshot.err == nil
}
