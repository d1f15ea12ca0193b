package ledger

import (
	"errors"
	"reflect"
	"testing"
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
		if first.Items() != MaxVotes || second.Items() != 100 || len(rest) != 0 {
			t.Fatalf("level %d: commands of %d and %d votes, and %d left", level, first.Items(), second.Items(), len(rest))
		}
		data := EncodeEntry(&Entry{Commands: []Command{first, second}})
		if want := entryHeaderSize + 2*commandHeaderSize + votes*runBytes + wantFacts*factsBytes; len(data) != want {
			t.Errorf("level %d: %d bytes, want %d", level, len(data), want)
		}
		e, err := DecodeEntry(data)
		if err != nil {
			t.Fatal(err)
		}
		got := append(e.Commands[0].Votes, e.Commands[1].Votes...)
		for i := range got {
			got[i].SameFacts = false
		}
		if !reflect.DeepEqual(got, singleVotes(votes, 1000)) {
			t.Errorf("level %d: the log changed the votes or their facts", level)
		}
	}
}

func TestFirstRunOfAFinishNeedsItsOwnFacts(t *testing.T) {
	c, _ := NextFinish(singleVotes(1, 1), Level)
	data := EncodeEntry(&Entry{Commands: []Command{c}})
	data = data[:entryHeaderSize+commandHeaderSize+finishVotesSize]
	data[len(data)-1] |= votesSameFacts >> 24
	if _, err := DecodeEntry(data); !errors.Is(err, ErrBadEntry) {
		t.Errorf("got %v, want %v", err, ErrBadEntry)
	}
}
