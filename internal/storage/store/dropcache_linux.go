package store

import (
	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/sys/unix"
)

// dropCache asks the kernel to evict a file's bytes before an offset from the page cache. Only
// pages that are already on disk are evicted. It is only a hint, so errors are ignored.
func dropCache(f vfs.File, before int64) {
	if before <= 0 || f.Fd() == vfs.InvalidFd {
		return
	}
	_ = unix.Fadvise(int(f.Fd()), 0, before, unix.FADV_DONTNEED)
}
