package search

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func storedValues(s *segment) map[string]string {
	values := map[string]string{}
	s.store(func(key, value []byte) { values[string(key)] = string(value) })
	return values
}

func TestQueuedPostingsAreStoredAsIfPostedOneByOne(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	const first = spanRows + 1000
	queued, plain := newSegment(progress{rows: first}), newSegment(progress{rows: first})
	// These lists get several runs. They include the first and the last one.
	frequent := []term{newTerm(0, 1), newTerm(queueLength, 2), newTerm(seriesLists, 3), newTerm(listCount-1, 0)}
	for row := uint64(first); row < first+100_000; row += random.Uint64N(3) {
		term := newTerm(listID(random.IntN(int(listCount))), uint16(random.Uint32()))
		if random.IntN(2) == 0 {
			term = oneOf(random, frequent)
		}
		queued.queue(term, row)
		plain.post(term.list(), []queuedPosting{{term, uint32(row % spanRows)}})
		queued.flush()
		require.Less(t, len(queued.queued), maxQueuedPostings)

		// At first, searches empty the queue before it is full.
		if row < first+10_000 && random.IntN(1000) == 0 {
			queued.runs(term.list())
		}
	}

	want := storedValues(plain)
	require.NotEmpty(t, plain.full[seriesLists], "a frequent list has only one run")
	require.Equal(t, want, storedValues(queued))
	require.Equal(t, plain.bytes(), queued.bytes())
}
