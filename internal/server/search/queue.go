package search

import (
	"runtime"
	"slices"
)

// A segment has thousands of lists and tally logs, and consecutive additions go to unrelated ones.
// Each addition would wait for two CPU cache misses: one for the slice header, and one for the end
// of its data. So additions are queued, and a short loop first reads those addresses, which lets
// the processor fetch many at once. Postings are also sorted by list, so that several share a
// fetch.

const (
	// queueLength is how many tallies or lists are fetched at once. It is small enough for them to
	// stay in the processor's cache.
	queueLength = 128
	// maxQueuedPostings is about 8 for each list that payments use. The queue and its sorted copy
	// take about 1 MiB, and emptying it takes about 2 ms.
	maxQueuedPostings = 64 << 10
	// queuedPostingBytes is what a queued posting adds to the size of a segment: its usual length.
	queuedPostingBytes = 3
)

type queuedPosting struct {
	term   term
	offset uint32 // of the row, from the start of the span
}

type keyedTally struct {
	key tallyKey
	sum tally
}

// queue records that a row has a term. Rows must be queued in ascending order.
func (s *segment) queue(t term, row uint64) {
	s.queued = append(s.queued, queuedPosting{t, uint32(row % spanRows)})
}

// postQueued moves the queued postings to their lists. Without any, it does not change the segment.
func (s *segment) postQueued() {
	if len(s.queued) == 0 {
		return
	}
	// This is a counting sort. After it, the postings of a list are in s.sorted from bounds[list] to
	// bounds[list+1], in the order of their rows.
	var bounds [listCount + 2]uint32
	for _, p := range s.queued {
		bounds[p.term.list()+2]++
	}
	for list := range listCount {
		bounds[list+2] += bounds[list+1]
	}
	sorted := slices.Grow(s.sorted[:0], cap(s.queued))[:len(s.queued)]
	clear(sorted) // the processor fetches the memory much faster in this order than in the next loop
	for _, p := range s.queued {
		next := &bounds[p.term.list()+1]
		sorted[*next] = p
		*next++
	}
	for first := listID(0); first < listCount; first += queueLength {
		end := min(first+queueLength, listCount)
		var fetched byte
		for list := first; list < end; list++ {
			if bounds[list] < bounds[list+1] {
				fetched += lastByte(s.lists[list].data)
			}
		}
		runtime.KeepAlive(fetched)
		for list := first; list < end; list++ {
			if bounds[list] < bounds[list+1] {
				s.post(list, sorted[bounds[list]:bounds[list+1]])
			}
		}
	}
	s.queued = s.queued[:0]
	s.sorted = sorted
}

// queue is like add, but the tally may not be visible until the segment's next flush.
func (t *tallies) queue(key tallyKey, share *tally) {
	t.queued = append(t.queued, keyedTally{key, *share})
	if len(t.queued) == queueLength {
		t.addQueued()
	}
}

func (t *tallies) addQueued() {
	var fetched byte
	for i := range t.queued {
		fetched += lastByte(t.series[t.queued[i].key.account.Series()].data)
	}
	runtime.KeepAlive(fetched)
	for i := range t.queued {
		t.add(t.queued[i].key, &t.queued[i].sum)
	}
	t.queued = t.queued[:0]
}

// flush makes all tallies visible to queries, and bounds the queue of postings. A search empties
// that queue itself.
func (s *segment) flush() {
	if len(s.queued) >= maxQueuedPostings {
		s.postQueued()
	}
	// A busy queue grows to its full size in one step, with room for the chunk that fills it.
	if len(s.queued) >= chunkRows {
		s.queued = slices.Grow(s.queued, maxQueuedPostings+4*chunkRows-len(s.queued))
	}
	s.totals.addQueued()
	s.totals.flushBank()
}

func lastByte(data []byte) byte {
	if len(data) == 0 {
		return 0
	}
	return data[len(data)-1]
}
