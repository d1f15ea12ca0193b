package search

import (
	"encoding/binary"
	"iter"
	"time"
)

const (
	// memoryPerByte estimates the memory for each byte of a segment's values: the byte itself, the
	// spare capacity of its slice, and the copy that is made while it is written.
	memoryPerByte = 3
	// firstBytes is the initial capacity of a value.
	firstBytes = 64
)

// segment holds the index data for a range of rows within one span. Except for its queues, its
// slices are only appended to, so a query that has copied a slice header under the index's lock can
// read the bytes without the lock.
type segment struct {
	first     uint64           // its first row
	end       progress         // how far the index reaches with this segment
	lists     []run            // the newest run of each list
	full      map[listID][]run // the earlier runs, oldest first
	listBytes int              // of all runs
	markedEnd uint64           // the row after those that the last posting in paymentList covers
	lastActor actorMark
	queued    []queuedPosting // not yet in lists
	sorted    []queuedPosting // memory for postQueued
	late      []lateCommit
	totals    tallies
	erased    []uint64  // first rows of payments whose text was erased; may be in earlier segments
	erasedAt  time.Time // when the first of them was added
}

func newSegment(from progress) *segment {
	return &segment{first: from.rows, end: from, lists: make([]run, listCount), full: map[listID][]run{}, totals: newTallies()}
}

// bytes estimates the segment's memory.
func (s *segment) bytes() int {
	return (s.listBytes + queuedPostingBytes*len(s.queued) + s.totals.bytes + 8*(len(s.erased)+len(s.late))) * memoryPerByte
}

// post appends postings to a list.
func (s *segment) post(list listID, postings []queuedPosting) {
	r := &s.lists[list]
	for _, p := range postings {
		if r.data == nil || len(r.data) >= runBytes && p.offset/runRows > r.last/runRows {
			s.beginRun(list, p.offset)
		}
		before := len(r.data)
		r.add(p.offset, p.term.tag(), list.tagged())
		s.listBytes += len(r.data) - before
	}
}

// beginRun gives a list its first run, or the next one, for a posting at an offset.
func (s *segment) beginRun(list listID, offset uint32) {
	r := &s.lists[list]
	if r.data == nil {
		*r = newRun(uint32(s.first % spanRows))
		r.data = make([]byte, 0, firstBytes)
		return
	}
	s.full[list] = append(s.full[list], *r)
	size := len(r.data)
	*r = newRun(offset - offset%runRows)
	r.data = make([]byte, 0, size+size/8)
}

// runs returns the runs of a list, oldest first. Unless the segment is sealed, the caller must hold
// the index's lock.
func (s *segment) runs(list listID) iter.Seq[run] {
	s.postQueued()
	return func(yield func(run) bool) {
		if s.lists[list].data == nil {
			return
		}
		for _, r := range s.full[list] {
			if !yield(r) {
				return
			}
		}
		yield(s.lists[list])
	}
}

// store calls set with each key and value of the segment.
func (s *segment) store(set func(key, value []byte)) {
	span, offset := s.first/spanRows, s.first%spanRows
	put := func(n name, offset uint64, value []byte) {
		if len(value) > 0 {
			set(n.key(span, offset), value)
		}
	}
	for list := range listCount {
		for r := range s.runs(list) {
			var frequent map[uint16]*run
			if list < seriesLists {
				r, frequent = r.splitFrequent()
			}
			for tag, word := range frequent {
				put(frequentName(newTerm(list, tag)), uint64(word.first), word.data)
			}
			put(listName(list), uint64(r.first), r.data)
		}
	}
	for series, log := range s.totals.series {
		put(totalsName(uint32(series)), offset, log.data)
	}
	put(lateName, offset, encodeLate(s.late))
	var erased []byte
	for _, row := range s.erased {
		erased = binary.AppendUvarint(erased, row)
	}
	put(erasuresName, offset, erased)
}
