package search

import (
	"cmp"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// rowSet is a set of rows that is read newest first. A position is a row plus 1, and 0 is none.
type rowSet interface {
	// seek returns the highest position in (floor, from], or 0. from never increases between calls.
	// An implementation that runs out of time may return a position that is not in the set, as long
	// as it skips none that is.
	seek(from, floor uint64) uint64
}

// positions is a rowSet in memory, in ascending order.
type positions []uint64

func (p positions) seek(from, floor uint64) uint64 {
	if i, _ := slices.BinarySearch(p, from+1); i > 0 && p[i-1] > floor {
		return p[i-1]
	}
	return 0
}

// rowsFrom is the set of all rows from one on.
type rowsFrom uint64

func (r rowsFrom) seek(from, floor uint64) uint64 {
	if from > max(floor, uint64(r)) {
		return from
	}
	return 0
}

// marked has the markRows rows from each row of a set on.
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

// intersection has the rows that are in all of its sets. Each set skips to where the previous one
// stopped, so a common word is read only near the rows of a rare one.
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
		if i%256 == 255 && time.Now().After(n.deadline) {
			break
		}
	}
	return from
}

// termSet returns the rows that have one of some tags in a list, or any tag if tags is nil.
func (s *snapshot) termSet(list listID, tags []uint32) rowSet {
	slices.Sort(tags)
	return s.withStored(&recentSet{list: list, tags: tags, segments: s.recent}, list, tags)
}

// withStored adds the rows in the database that have one of some sorted tags to those in memory.
func (s *snapshot) withStored(recent rowSet, list listID, tags []uint32) rowSet {
	u := union{recent}
	if list < seriesLists {
		u = append(u, &storedSet{snapshot: s, name: frequentName(newTerm(list, tags[0])), entryBytes: offsetBytes, unread: s.storedEnd})
	}
	return append(u, &storedSet{snapshot: s, name: listName(list), entryBytes: offsetBytes + list.tagBytes(), tags: tags, unread: s.storedEnd})
}

func hasTag(tags []uint32, tag uint32) bool {
	if len(tags) <= 1 {
		return tags == nil || tags[0] == tag
	}
	_, found := slices.BinarySearch(tags, tag)
	return found
}

// recentSet reads the segments in memory.
type recentSet struct {
	list     listID
	tags     []uint32
	segments []segment
	skipped  int // postings at the end of the last segment that are not needed again
}

func (r *recentSet) seek(from, floor uint64) uint64 {
	for ; len(r.segments) > 0; r.segments, r.skipped = r.segments[:len(r.segments)-1], 0 {
		s := &r.segments[len(r.segments)-1]
		base := s.first - s.first%spanRows + 1
		postings := s.postings[:len(s.postings)-r.skipped]
		end := len(postings)
		if end > 0 && base+uint64(postings[end-1].offset()) > from {
			end, _ = slices.BinarySearchFunc(postings, from+1, func(p posting, at uint64) int { return cmp.Compare(base+uint64(p.offset()), at) })
		}
		for ; end > 0; end-- {
			if t := postings[end-1].term(); t.list() == r.list && hasTag(r.tags, t.tag()) {
				r.skipped = len(s.postings) - end
				return positions{base + uint64(postings[end-1].offset())}.seek(from, floor)
			}
		}
	}
	return 0
}

// storedSet reads the values of one name from the database, a segment at a time.
type storedSet struct {
	snapshot   *snapshot
	name       name
	entryBytes int
	tags       []uint32
	iterator   *pebble.Iterator
	adjacent   bool      // the iterator is at the segment that begins at row unread
	loaded     positions // of the segment that was read last
	unread     uint64    // the rows before this one have not been read
}

func (s *storedSet) seek(from, floor uint64) uint64 {
	for {
		if found := s.loaded.seek(from, floor); found != 0 {
			return found
		}
		if min(from, s.unread) <= floor || !s.load(min(from, s.unread)) {
			return 0
		}
	}
}

// load reads the newest segment that begins before a row, within the span of the row before it.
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
		for value := it.Value(); len(value) >= s.entryBytes; value = value[s.entryBytes:] {
			if offset, tag := readEntry(value[:s.entryBytes]); hasTag(s.tags, tag) {
				s.loaded = append(s.loaded, span*spanRows+offset+1)
			}
		}
	}
	s.snapshot.err = it.Error()
	return s.snapshot.err == nil
}
