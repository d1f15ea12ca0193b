package store

import (
	"testing"
	"unsafe"
)

// The kernel drops the pages of this range, so it must never reach into a neighbour's memory.
func TestWholeHugePages(t *testing.T) {
	memory := make([]byte, 5*hugePageBytes)
	aligned := wholeHugePages(memory)
	start := uintptr(unsafe.Pointer(&aligned[0]))
	if start%hugePageBytes != 0 || len(aligned) < 4*hugePageBytes {
		t.Fatalf("got %d bytes at %#x", len(aligned), start)
	}
	for _, c := range []struct{ from, to, want int }{
		{0, 2 * hugePageBytes, 2},
		{1, 3 * hugePageBytes, 2},
		{0, 2*hugePageBytes - 1, 1},
		{1, 2*hugePageBytes - 1, 0},
		{1, 100, 0},
	} {
		got := wholeHugePages(aligned[c.from:c.to])
		if len(got) != c.want*hugePageBytes {
			t.Errorf("[%d:%d] has %d bytes in huge pages, want %d pages", c.from, c.to, len(got), c.want)
		}
	}
}
