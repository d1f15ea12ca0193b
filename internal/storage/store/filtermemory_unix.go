//go:build unix

package store

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// minMappedBlocks is the size from which a partition is allocated outside the Go heap: 16 KiB. The
// garbage collector lets the heap grow to twice its live size, which would double the filter's cost.
const minMappedBlocks = 256

// isMapped reports whether a partition of n blocks is outside the Go heap.
func isMapped(n int) bool { return n >= minMappedBlocks }

// allocateBlocks returns n zeroed blocks, or none if the system has no memory for them. They must
// be released with freeBlocks.
func allocateBlocks(n int) []filterBlock {
	if !isMapped(n) {
		return make([]filterBlock, n)
	}
	memory, err := unix.MmapPtr(-1, 0, nil, uintptr(n*blockBytes), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return nil
	}
	return unsafe.Slice((*filterBlock)(memory), n)
}

func freeBlocks(blocks []filterBlock) {
	if isMapped(len(blocks)) {
		_ = unix.MunmapPtr(unsafe.Pointer(&blocks[0]), uintptr(len(blocks)*blockBytes)) // a failure only leaks the memory
	}
}
