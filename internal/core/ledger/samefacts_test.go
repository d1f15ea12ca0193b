package ledger

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// singleVotes returns n runs of one vote each. Each group of perBlock consecutive runs has the same
// facts.
func singleVotes(n, perBlock int) (runs []FinishVotes) {
	for i := range n {
		fact := ShardFact{Shard: 2, Fact: FactYes, TimeNs: int64(1 + i/perBlock)}
		runs = append(runs, FinishVotes{First: uint64(4 * i), Count: 1, TextElsewhere: i%3 == 0, Facts: []ShardFact{fact}})
	}
	return runs
}

func TestFinishLogsRepeatedFactsOnceFromLevel4(t *testing.T) {
	const votes, runBytes, factsBytes = MaxVotes + 100, 12, 43

	// There are five blocks, and the last one is divided between two commands.
	for level, wantFacts := range map[uint32]int{LevelNames: votes, LevelCorrections: 6} {
		first, rest := NextFinish(singleVotes(votes, 1000), level)
		second, rest := NextFinish(rest, level)
		require.Equal(t, MaxVotes, first.Items(), "level %d", level)
		require.Equal(t, 100, second.Items(), "level %d", level)
		require.Empty(t, rest, "level %d", level)

		// The entry's size shows how often it has the facts.
		data := EncodeEntry(&Entry{Commands: []Command{first, second}})
		want := entryHeaderSize + 2*commandHeaderSize + votes*runBytes + wantFacts*factsBytes
		require.Len(t, data, want, "level %d", level)

		// Decoding gives every run its facts back.
		e, err := DecodeEntry(data)
		require.NoError(t, err)
		got := append(e.Commands[0].Votes, e.Commands[1].Votes...)
		for i := range got {
			got[i].SameFacts = false
		}
		require.Equal(t, singleVotes(votes, 1000), got, "level %d: the log changed the votes or their facts", level)
	}
}

func TestFirstRunOfAFinishNeedsItsOwnFacts(t *testing.T) {
	c, _ := NextFinish(singleVotes(1, 1), Level)
	data := EncodeEntry(&Entry{Commands: []Command{c}})
	data = data[:entryHeaderSize+commandHeaderSize+finishVotesSize]
	data[len(data)-1] |= votesSameFacts >> 24
	_, err := DecodeEntry(data)
	require.ErrorIs(t, err, ErrBadEntry)
}
