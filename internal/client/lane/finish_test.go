package lane

import (
	"slices"
	"testing"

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
		if !c.add(pair) {
			t.Fatal("the blocks of a transfer do not fit")
		}
	}
	if want := slices.Concat(pairs...); !slices.Equal(c.blocks, want) || c.votes != 20*5 {
		t.Errorf("%d blocks with %d votes, want %d with 100", len(c.blocks), c.votes, len(want))
	}
	full := []*txn.Block{{Votes: make([]txn.Vote, maxFinishVotes)}}
	if c.add(full) {
		t.Error("more votes than a FINISH may have were added")
	}
	d := newFinish()
	if fills, again, more := d.add(full), d.add(full), d.add(pairs[0]); !fills || !again || more {
		t.Error("want a full FINISH to accept the same blocks again, and no others")
	}
}

func TestFinishesAreLimited(t *testing.T) {
	var q Finishes
	q.Add(10, []*txn.Block{{}})
	q.Add(11, []*txn.Block{{}})
	if q.Len() != 1 || q.Due(11) || !q.Due(12) {
		t.Errorf("%d messages, want one that is due at tick 12", q.Len())
	}
	tries := 0
	for ; q.Len() > 0 && tries < 100; tries++ {
		q.Retry(12, q.Take()[0])
	}
	if tries != maxFinishTries {
		t.Errorf("sent %d times, want %d", tries, maxFinishTries)
	}
	votes := make([]txn.Vote, maxFinishVotes)
	for range maxFinishes + 1 {
		q.Add(13, []*txn.Block{{Votes: votes}})
	}
	if q.Len() != maxFinishes {
		t.Errorf("%d messages are buffered, want %d", q.Len(), maxFinishes)
	}
}
