package lane

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/txn"
)

// A block is sent once, whether it was added just before or long ago.
func TestFinishContainsEachBlockOnce(t *testing.T) {
	c := newFinish()
	var pairs [][]*txn.Block
	for range 20 {
		pairs = append(pairs, []*txn.Block{{Votes: make([]txn.Vote, 3)}, {Votes: make([]txn.Vote, 2)}})
	}
	for _, pair := range slices.Concat(pairs, pairs, pairs[:1], pairs[:1], pairs[19:]) {
		require.True(t, c.add(pair), "the blocks of a transfer do not fit")
	}
	require.Equal(t, slices.Concat(pairs...), c.blocks)
	require.Equal(t, 20*5, c.votes)

	// Blocks with too many votes are not added.
	full := []*txn.Block{{Votes: make([]txn.Vote, maxFinishVotes)}}
	require.False(t, c.add(full), "more votes than a FINISH may have were added")

	// A full FINISH accepts the same blocks again, but no others.
	d := newFinish()
	fills, again, more := d.add(full), d.add(full), d.add(pairs[0])
	require.True(t, fills)
	require.True(t, again)
	require.False(t, more)
}

func TestFinishesAreLimited(t *testing.T) {
	var q Finishes

	// Two additions share one message, which is due at tick 12.
	q.Add(10, []*txn.Block{{}})
	q.Add(11, []*txn.Block{{}})
	require.Equal(t, 1, q.Len())
	require.False(t, q.Due(11))
	require.True(t, q.Due(12))

	// A message is given up after a limited number of tries.
	tries := 0
	for ; q.Len() > 0 && tries < 100; tries++ {
		q.Retry(12, q.Take()[0])
	}
	require.Equal(t, maxFinishTries, tries)

	// The number of buffered messages is limited too.
	votes := make([]txn.Vote, maxFinishVotes)
	for range maxFinishes + 1 {
		q.Add(13, []*txn.Block{{Votes: votes}})
	}
	require.Equal(t, maxFinishes, q.Len())
}
