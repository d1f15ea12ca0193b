package search

import "runtime"

// A segment has thousands of lists and tally logs, and consecutive additions go to unrelated ones.
// Each addition would wait for two CPU cache misses: one for the slice header, and one for the end
// of its data. So additions are queued, and a short loop first reads those addresses, which lets
// the processor fetch many at once.

// queueLength is small enough for everything that was fetched to stay in the processor's cache.
const queueLength = 128

type queuedPosting struct {
	term term
	row  uint64
}

type keyedTally struct {
	key tallyKey
	sum tally
}

// queue is like post, but the posting may not be visible until the next flush.
func (s *segment) queue(t term, row uint64) {
	s.queued = append(s.queued, queuedPosting{t, row})
	if len(s.queued) == queueLength {
		s.postQueued()
	}
}

func (s *segment) postQueued() {
	var fetched byte
	for _, p := range s.queued {
		fetched += lastByte(s.lists[p.term.list()].data)
	}
	runtime.KeepAlive(fetched)
	for _, p := range s.queued {
		s.post(p.term, p.row)
	}
	s.queued = s.queued[:0]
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

// flush makes all additions visible to queries.
func (s *segment) flush() {
	s.postQueued()
	s.totals.addQueued()
	s.totals.flushBank()
}

func lastByte(data []byte) byte {
	if len(data) == 0 {
		return 0
	}
	return data[len(data)-1]
}
