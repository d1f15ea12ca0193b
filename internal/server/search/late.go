package search

import (
	"encoding/binary"

	"raftbank/internal/support/codec"
)

// A cross-shard payment is indexed at its vote, but dated by its commit. A search for payments
// since some time must therefore also look at earlier votes that committed after that time. To
// bound how far back it must look, the index records, for each block of rows, the oldest vote among
// the payments that commit in the block.

// lateBlockRows is the size of such a block.
const lateBlockRows = 1024

// lateCommit is a commit row with the row of its vote.
type lateCommit struct{ commit, vote uint64 }

// noteCommit records a commit, unless a commit with an older vote is already recorded for its
// block.
func (s *segment) noteCommit(c lateCommit) {
	if n := len(s.late); n == 0 || s.late[n-1].commit/lateBlockRows != c.commit/lateBlockRows || c.vote < s.late[n-1].vote {
		s.late = append(s.late, c)
	}
}

func encodeLate(late []lateCommit) (b []byte) {
	for _, c := range late {
		b = binary.AppendUvarint(binary.AppendUvarint(b, c.commit), c.vote)
	}
	return b
}

// oldestVote returns a lower bound for the first rows of all payments that committed at row from or
// later.
func (s *snapshot) oldestVote(from uint64) uint64 {
	oldest, block := from, from-from%lateBlockRows
	consider := func(c lateCommit) {
		if c.commit >= block {
			oldest = min(oldest, c.vote)
		}
	}
	for value := range s.stored(lateName, block) {
		for r := codec.NewReader(value); r.Len() > 0 && r.Err() == nil; {
			consider(lateCommit{commit: r.Uvarint(), vote: r.Uvarint()})
		}
	}
	for _, c := range s.late {
		consider(c)
	}
	return oldest
}
