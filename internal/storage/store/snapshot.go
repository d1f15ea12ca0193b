package store

import (
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
)

// snapshotBlocks is the size of a snapshot's cache. A snapshot has its own, so that a scan does not
// evict the blocks that payments need.
const snapshotBlocks = 64

// FirstInMemory implements ledger.DiskHistory.
func (h *History) FirstInMemory() uint64 { return h.firstUnwritten() * blockRows }

// Snapshot implements ledger.DiskHistory. The snapshot copies the blocks that are not written yet
// and shares the files, so it must not be used after Close.
func (h *History) Snapshot() ledger.History {
	r := h.reader()
	r.rows = h.rows
	r.rewrites = h.rewrites
	r.buf = slices.Clone(h.buf)
	r.cache = make([]cachedBlock, snapshotBlocks)
	r.extentCache = h.extentCache
	return snapshot{r}
}

// Renew implements ledger.DiskHistory. It copies only the blocks that have changed. The snapshot
// keeps its cache, unless an erasure or a repair may have outdated it.
func (h *History) Renew(old ledger.History) {
	r := old.(snapshot)
	kept := 0
	switch {
	case r.rewrites != h.rewrites:
		clear(r.cache)
	case r.firstUnwritten() == h.firstUnwritten():
		kept = len(r.full())
	}
	r.rows = h.rows
	r.rewrites = h.rewrites
	r.buf = append(r.buf[:kept], h.buf[kept:]...)
	r.files = append(r.files, h.files[len(r.files):]...)
}

// reader returns a History with which another goroutine can load the blocks that are in files now.
func (h *History) reader() *History {
	return &History{
		fs: h.fs, path: h.path, dir: h.dir, seed: h.seed, fileBlocks: h.fileBlocks, files: slices.Clone(h.files),
		damage: h.damage, checks: h.checks, reads: h.reads,
	}
}

// snapshot is a History that is only read, often from one end to the other.
type snapshot struct{ *History }

// Raw implements ledger.History. It reads whole blocks in bulk, bypassing the cache.
func (s snapshot) Raw(b []byte, position uint64, n int) []byte {
	first, written := position/blockRows, s.firstUnwritten()
	if position%blockRows != 0 || n < blockRows || first >= written {
		return s.History.Raw(b, position, n)
	}
	size := int(min(uint64(n/blockRows), written-first, s.fileBlocks-first%s.fileBlocks)) * historyBlock
	b = slices.Grow(b, size)
	blocks := b[len(b) : len(b)+size]
	if err := s.load(first, blocks); err != nil {
		panic(&datadir.ReadError{Err: err})
	}
	for block := range slices.Chunk(blocks, historyBlock) {
		b = append(b, block[:trailerOffset]...) // in place, dropping the trailers
	}
	return b
}
