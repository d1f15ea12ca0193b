package view

import (
	"fmt"

	"raftbank/internal/core/ledger"
)

// rewindSums is the ledger.StretchCache of one scan. It has a series for each account.
type rewindSums []*sumSnapshot[ledger.Stretch]

func snapshotRewind(v *View, accounts ledger.Rewind) rewindSums {
	// A cursor comes from the client, and may have any number of accounts.
	sums := make(rewindSums, min(len(accounts), MaxLines))
	for i := range sums {
		sums[i] = snapshotSums[ledger.Stretch](v, fmt.Sprintf("past %d %d", accounts[i].Account, accounts[i].Currency))
	}
	return sums
}

// Find implements ledger.StretchCache.
func (r rewindSums) Find(account int, row uint64) *ledger.Stretch {
	if account >= len(r) {
		return nil
	}
	return r[account].at(row)
}

// Add implements ledger.StretchCache.
func (r rewindSums) Add(account int, row uint64, s *ledger.Stretch) {
	if account < len(r) {
		r[account].add(row, s, 0)
	}
}

func (r rewindSums) save(v *View) {
	for _, series := range r {
		series.save(v)
	}
}
