package store

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"raftbank/internal/core/ledger"
)

// hugePageBytes is the usual size of a transparent huge page.
const hugePageBytes = 2 << 20

// allocateSlots is a ledger.Allocator that asks the kernel for huge pages. Payments touch accounts
// at random, so with small pages nearly every access to a large table also misses the TLB. Go
// leaves huge pages to the kernel, which on many systems grants them only on request.
//
// The rest of the heap keeps its small pages, so that Go can return its garbage to the system.
func allocateSlots(n int) []ledger.Slot {
	slots := make([]ledger.Slot, n)
	memory := unsafe.Slice((*byte)(unsafe.Pointer(&slots[0])), uintptr(n)*unsafe.Sizeof(slots[0]))
	aligned := wholeHugePages(memory)
	if len(aligned) > 0 && unix.Madvise(aligned, unix.MADV_HUGEPAGE) == nil {
		// Go may have reused small pages. They hold only zeros, so they can be dropped, and the
		// next access gets a huge page. A failure only costs speed.
		_ = unix.Madvise(aligned, unix.MADV_DONTNEED)
	}
	return slots
}

// wholeHugePages returns the part of memory that begins and ends at the boundary of a huge page.
func wholeHugePages(memory []byte) []byte {
	address := uintptr(unsafe.Pointer(&memory[0]))
	skip := int(-address % hugePageBytes)
	memory = memory[min(skip, len(memory)):]
	return memory[:len(memory)/hugePageBytes*hugePageBytes]
}
