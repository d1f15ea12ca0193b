package store

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

func TestReadsCountForAStartUntilALaterCheckpointIsDurable(t *testing.T) {
	r := new(startReads)
	s := &Store{history: &History{start: r}}
	r.durable(10 * blockRows)
	r.recent.add(1)
	r.begin(ledger.New(1))
	r.recent.add(2)
	check := func(want map[uint64]bool) {
		t.Helper()
		for n, read := range want {
			require.Equal(t, read, s.StartMayRead(blockRange(n, n+1)), "block %d", n)
		}
	}

	// A start may read the blocks that were read recently, and those after the checkpoint.
	check(map[uint64]bool{1: true, 2: true, 9: false, 10: true})

	// The next checkpoint forgets what was read before it began.
	r.durable(11*blockRows + 1)
	check(map[uint64]bool{1: false, 2: true, 10: false, 11: true})
}
