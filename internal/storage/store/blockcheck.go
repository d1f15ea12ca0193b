package store

import (
	"maps"
	"sync"
)

// blockChecks has the reads whose results will record or clear damage. Erasures and repairs overwrite
// blocks without waiting for readers, so a read that overlaps one may be torn or outdated. The writer
// cancels such a check, and its reader starts again.
type blockChecks struct {
	// mu guards open. An erasure or a repair holds it while it writes. A reader never holds it
	// while it reads, and needs it only for a block that has failed before.
	mu   sync.Mutex
	open map[*History]uint64 // the block that each reader is checking
}

// cancel cancels the checks of the blocks in [first, end). The caller holds mu.
func (c *blockChecks) cancel(first, end uint64) {
	maps.DeleteFunc(c.open, func(_ *History, n uint64) bool { return first <= n && n < end })
}

// checkBlock reads block n, and records or clears its damage.
func (h *History) checkBlock(n uint64, block []byte) error {
	for {
		h.checks.mu.Lock()
		h.checks.open[h] = n
		h.checks.mu.Unlock()

		err := h.loadRun(n, block)
		if h.finishCheck(n, err) {
			return err
		}
	}
}

// finishCheck records the result of a check. It returns false if the check was cancelled.
func (h *History) finishCheck(n uint64, result error) bool {
	h.checks.mu.Lock()
	defer h.checks.mu.Unlock()
	if _, open := h.checks.open[h]; !open {
		return false
	}
	delete(h.checks.open, h)
	switch {
	case result == nil:
		h.damage.remove(blockRange(n, n+1))
	case isHistoryDamage(result):
		h.damage.add(blockRange(n, n+1))
	}
	return true
}
