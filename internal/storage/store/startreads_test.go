package store

import (
	"testing"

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
			if s.StartMayRead(blockRange(n, n+1)) != read {
				t.Errorf("block %d: want %t", n, read)
			}
		}
	}
	check(map[uint64]bool{1: true, 2: true, 9: false, 10: true})
	r.durable(11*blockRows + 1)
	check(map[uint64]bool{1: false, 2: true, 10: false, 11: true})
}
