package store

import (
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const (
	// pageExtents is how many extents are read and cached together.
	pageExtents = 128
	// extentPages bounds the cache to 4 MiB, which covers 16 million rows.
	extentPages = 4096
)

// extentCache lets a history and its snapshots read a block of a packed file with one system call.
// It is direct-mapped, and any goroutine may use it. If only jobs used it, the event loop would go to
// the disk for the extent of a block that a job has just read for it.
//
// Its extents are only hints, so erasures and repairs need not update it: an outdated extent fails
// the block's checksum, and the block is then read without the cache.
type extentCache [extentPages]atomic.Pointer[extentPage]

// extentPage has the extents of consecutive blocks of one file. It never changes.
type extentPage struct {
	first   uint64 // the number of the first block
	extents []byte
}

// loadByCachedExtent tries to read block n of a packed file, and reports whether it has succeeded.
// It leaves all failures to load, which records the damage.
func (h *History) loadByCachedExtent(n uint64, block []byte) bool {
	f := h.files[n/h.fileBlocks].acquire()
	defer f.release()
	if !f.packed || h.damage.overlaps(blockRange(n, n+1)) {
		return false
	}
	first := n - n%h.fileBlocks%pageExtents
	slot := &h.extentCache[first/min(h.fileBlocks, pageExtents)%extentPages]
	page := slot.Load()
	if page == nil || page.first != first {
		page = h.readExtentPage(f, first)
		slot.Store(page)
	}
	if page == nil {
		return false
	}
	packed, err := h.readRun(f, n, page.extents[(n-first)*extentSize:][:extentSize])
	if err != nil || !unpackBlock(block, h.seed, n, packed) {
		slot.Store(nil)
		return false
	}
	return true
}

// readExtentPage returns nil if the page cannot be read.
func (h *History) readExtentPage(f vfs.File, first uint64) *extentPage {
	inFile := first % h.fileBlocks
	extents := make([]byte, min(pageExtents, h.fileBlocks-inFile)*extentSize)
	if h.readAt(f, first, extents, extentOffset(inFile)) != nil {
		return nil
	}
	return &extentPage{first: first, extents: extents}
}
