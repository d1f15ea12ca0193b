package view

import (
	"fmt"

	"raftbank/internal/core/ledger"
)

// stretchCache is the ledger.StretchCache of one scan for past balances or a period. Such a scan
// rewinds accounts: it starts from their current balances and undoes their rows, newest first. A
// stretch is the sum of consecutive rows of one account, and lets a later scan skip those rows.
// Element i holds the cached stretches of the scan's account i.
type stretchCache []*sumSnapshot[ledger.Stretch]

func snapshotStretches(v *View, accounts ledger.Rewind) stretchCache {
	// The accounts may come from a client's cursor, so their number has to be limited here.
	sums := make(stretchCache, min(len(accounts), MaxLines))
	for i := range sums {
		sums[i] = snapshotSums[ledger.Stretch](v, fmt.Sprintf("past %d %d", accounts[i].Account, accounts[i].Currency))
	}
	return sums
}

// Find implements ledger.StretchCache.
func (r stretchCache) Find(account int, row uint64) *ledger.Stretch {
	if account >= len(r) {
		return nil
	}
	return r[account].at(row)
}

// Add implements ledger.StretchCache.
func (r stretchCache) Add(account int, row uint64, s *ledger.Stretch) {
	if account < len(r) {
		r[account].add(row, s, 0)
	}
}

func (r stretchCache) save(v *View) {
	for _, series := range r {
		series.save(v)
	}
}
