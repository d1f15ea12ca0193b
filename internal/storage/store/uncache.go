package store

import "raftbank/internal/core/ledger"

// Uncache implements ledger.DiskHistory.
func (h *History) Uncache(old ledger.History) {
	cache := old.(snapshot).cache
	for i := range cache {
		cache[i].next = 0
	}
}
