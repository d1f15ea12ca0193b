package store

import (
	"slices"

	"raftbank/internal/core/ledger"
)

// snapshotBlocks is the size of a snapshot's cache. A snapshot has its own, so that a scan does not
// evict the blocks that payments need.
const snapshotBlocks = 64

// Snapshot implements ledger.Snapshotter. The snapshot copies the blocks that are not written yet
// and shares the files, so it must not be used after Close.
func (h *History) Snapshot() ledger.History {
	return &History{
		fs: h.fs, path: h.path, seed: h.seed, fileBlocks: h.fileBlocks, rewriting: h.rewriting,
		rows: h.rows, buf: slices.Clone(h.buf), files: slices.Clone(h.files), cache: make([]cachedBlock, snapshotBlocks),
	}
}
