package search

import (
	"encoding/binary"
	"iter"
)

const (
	// runBytes is the target size of a run. A list continues in a new run once it is reached, so
	// that a search can read a common word near one row without decoding the whole segment.
	runBytes = 4 << 10
	// runRows aligns the runs that continue a list: each begins at a multiple of runRows. A run's
	// first row is part of its key, which remains after an erasure. Without the alignment, the key
	// would reveal which payment had the erased word.
	runRows = 1024
	// frequentPostings is how often a word must occur in a run to get its own key.
	frequentPostings = 128
)

// run holds the postings of one list in a range of rows, in the same form in memory and on disk. A
// posting is a varint with the distance from the previous posting's row (for the first posting,
// from run.first). In a tagged run, a 2-byte tag follows.
type run struct {
	data []byte
	// first is the row at which the run begins, and last is the row of the last posting added. Both
	// are offsets from the start of the span.
	first, last uint32
}

func newRun(first uint32) run { return run{first: first, last: first} }

// storedRun returns the run in a value of the database, for reading.
func storedRun(key, value []byte) run {
	return run{data: value, first: uint32(firstRowOf(key) % spanRows)}
}

// add appends a posting. Postings must be added in ascending order of their offsets.
func (r *run) add(offset uint32, tag uint16, tagged bool) {
	data := binary.AppendUvarint(r.data, uint64(offset-r.last))
	if tagged {
		data = append(data, byte(tag), byte(tag>>8))
	}
	r.data, r.last = data, offset
}

// postings returns the offsets and tags in ascending order of the offsets.
func (r run) postings(tagged bool) iter.Seq2[uint32, uint16] {
	return func(yield func(uint32, uint16) bool) {
		offset, shift := r.first, 0
		for i := 0; i < len(r.data); i++ {
			b, tag := r.data[i], uint16(0)
			offset += uint32(b&0x7f) << (shift & 31)
			shift += 7
			if b >= 0x80 {
				continue
			}
			if tagged && i+2 < len(r.data) {
				tag, i = uint16(r.data[i+1])|uint16(r.data[i+2])<<8, i+2
			}
			shift = 0
			if !yield(offset, tag) {
				return
			}
		}
	}
}

// appendPositions appends to p the position (see rowSet) of each posting whose tag is in tags,
// which must be sorted. If tags is nil, it appends the positions of all postings.
func (r run) appendPositions(p positions, span uint64, tagged bool, tags []uint16) positions {
	for offset, tag := range r.postings(tagged) {
		if hasTag(tags, tag) {
			p = append(p, span*spanRows+uint64(offset)+1)
		}
	}
	return p
}

// splitFrequent moves each frequent word of r into an untagged run of its own, and returns the
// remaining postings as rest. It counts words by the low bits of their tags, so it occasionally
// moves a rare word too. That is harmless, because readers look in both places.
func (r run) splitFrequent() (rest run, frequent map[uint16]*run) {
	if len(r.data) < 3*frequentPostings {
		return r, nil
	}
	var counts [512]uint32
	most := uint32(0)
	for _, tag := range r.postings(true) {
		counts[int(tag)%len(counts)]++
		most = max(most, counts[int(tag)%len(counts)])
	}
	if most < frequentPostings {
		return r, nil
	}
	rest, frequent = newRun(r.first), map[uint16]*run{}
	// word caches frequent[wordTag], because consecutive postings usually have the same tag.
	var word *run
	var wordTag uint16
	for offset, tag := range r.postings(true) {
		count := counts[int(tag)%len(counts)]
		if count < frequentPostings {
			rest.add(offset, tag, true)
			continue
		}
		if word == nil || tag != wordTag {
			if word, wordTag = frequent[tag], tag; word == nil {
				word = &run{data: make([]byte, 0, count), first: r.first, last: r.first}
				frequent[tag] = word
			}
		}
		word.add(offset, 0, false)
	}
	return rest, frequent
}
