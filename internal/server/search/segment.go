package search

import (
	"encoding/binary"
	"iter"
	"slices"
	"time"
)

const (
	// frequentPostings is how often a word must occur in a segment to get its own key.
	frequentPostings = 64
	// Estimated memory of a segment's content, including the copies made while it is written.
	postingBytes = 24
	tallyBytes   = 256
)

// segment is what the index has learned from a range of rows within one span. Its slices are only
// appended to, so a query can read a prefix of them without a lock.
type segment struct {
	first     uint64   // its first row
	end       progress // the rows up to its end
	postings  []posting
	markedEnd uint64 // the end of the rows that the last posting in paymentList marks
	late      []lateCommit
	totals    tallies
	erased    []uint64  // first rows of payments, also of earlier segments, whose text is erased
	erasedAt  time.Time // when the first of them was added
}

func newSegment(from progress) *segment { return &segment{first: from.rows, end: from} }

func (s *segment) bytes() int {
	return (len(s.postings)+len(s.erased)+len(s.late))*postingBytes + len(s.totals.all)*tallyBytes
}

// values returns the segment's content by name. A value is valid until the next one.
func (s *segment) values(scratch *[]posting) iter.Seq2[name, []byte] {
	return func(yield func(name, []byte) bool) {
		var value []byte
		for postings := range byList(s.postings, scratch) {
			list, frequent := postings[0].term().list(), map[term][]byte(nil)
			if list < seriesLists && len(postings) >= frequentPostings {
				postings, frequent = splitFrequent(postings)
			}
			for t, value := range frequent {
				if !yield(frequentName(t), value) {
					return
				}
			}
			value = value[:0]
			for _, p := range postings {
				value = appendEntry(value, p, list.tagBytes())
			}
			if len(value) > 0 && !yield(listName(list), value) {
				return
			}
		}
		for series, value := range s.totals.encode() {
			if !yield(totalsName(series), value) {
				return
			}
		}
		if len(s.late) > 0 && !yield(lateName, encodeLate(s.late)) {
			return
		}
		value = nil
		for _, row := range s.erased {
			value = binary.AppendUvarint(value, row)
		}
		if len(value) > 0 {
			yield(erasuresName, value)
		}
	}
}

// byList copies the postings to scratch, and returns them grouped by list, in their order within each.
func byList(postings []posting, scratch *[]posting) iter.Seq[[]posting] {
	return func(yield func([]posting) bool) {
		next := make([]uint32, listCount+1)
		for _, p := range postings {
			next[p.term().list()+1]++
		}
		for list := range listCount {
			next[list+1] += next[list]
		}
		*scratch = slices.Grow((*scratch)[:0], len(postings))
		sorted := (*scratch)[:len(postings)]
		for _, p := range postings {
			list := p.term().list()
			sorted[next[list]] = p
			next[list]++
		}
		start := uint32(0)
		for _, end := range next[:listCount] {
			if end > start && !yield(sorted[start:end]) {
				return
			}
			start = end
		}
	}
}

// splitFrequent moves the postings of frequent words out of a list, into their stored form. It
// counts by a part of the tag, so a rare word is occasionally moved too. Readers look in both places.
func splitFrequent(postings []posting) (rest []posting, frequent map[term][]byte) {
	var counts [1024]uint32
	for _, p := range postings {
		counts[int(p.term().tag())%len(counts)]++
	}
	rest = postings[:0]
	for i := 0; i < len(postings); {
		t := postings[i].term()
		if counts[int(t.tag())%len(counts)] < frequentPostings {
			rest = append(rest, postings[i])
			i++
			continue
		}
		if frequent == nil {
			frequent = map[term][]byte{}
		}
		value := frequent[t]
		for ; i < len(postings) && postings[i].term() == t; i++ {
			value = appendEntry(value, postings[i], 0)
		}
		frequent[t] = value
	}
	return rest, frequent
}
