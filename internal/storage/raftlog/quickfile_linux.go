//go:build amd64 || arm64

package raftlog

import (
	"syscall"
	"time"
	"unsafe"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const (
	// quickBytes is the most data between two syncs for which raw system calls are used.
	quickBytes = 16 << 10
	// slowSync is the duration of a sync above which the next sync uses an ordinary system call. It
	// is generous, because on a busy machine even a fast disk takes a few milliseconds.
	slowSync = 10 * time.Millisecond
)

// quickFile is a segment file that makes small writes and their syncs with raw system calls, which
// bypass Go's scheduler.
//
// During an ordinary blocking system call, the scheduler hands the goroutine's processor (its P) to
// another thread, and the goroutine has to reacquire one afterwards. With one transfer in flight at
// a time, that costs as much as the sync itself. A raw call keeps the processor, and so can delay
// other goroutines. That is acceptable for about 0.1 ms, since requests that arrive meanwhile have
// to wait for the write anyway. If the disk becomes slow, syncs use ordinary calls again, so that
// connections are still read while the disk works.
type quickFile struct {
	vfs.File
	fd       uintptr
	unsynced int  // bytes written since the last sync
	slow     bool // the last sync took longer than slowSync
}

// quick wraps a file of vfs.Default in a quickFile. The result is not safe for concurrent use.
func quick(f vfs.File) vfs.File {
	if f.Fd() == vfs.InvalidFd {
		return f
	}
	return &quickFile{File: f, fd: f.Fd()}
}

// WriteAt implements vfs.File. If the raw write fails or is short, an ordinary write completes it
// or reports the error.
func (f *quickFile) WriteAt(b []byte, offset int64) (int, error) {
	written := 0
	if f.unsynced += len(b); f.unsynced <= quickBytes {
		n, _, e := syscall.RawSyscall6(syscall.SYS_PWRITE64, f.fd, uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)), uintptr(offset), 0, 0)
		if e == 0 {
			written = int(n)
		}
	}
	if written == len(b) {
		return written, nil
	}
	n, err := f.File.WriteAt(b[written:], offset+int64(written))
	return written + n, err
}

// SyncData implements vfs.File.
func (f *quickFile) SyncData() (err error) {
	start := time.Now()
	if f.slow || f.unsynced > quickBytes {
		err = f.File.SyncData()
	} else if _, _, e := syscall.RawSyscall(syscall.SYS_FDATASYNC, f.fd, 0, 0); e == syscall.EINTR {
		err = f.File.SyncData()
	} else if e != 0 {
		err = e // never retried: a second sync may succeed although the data is lost
	}
	f.unsynced, f.slow = 0, time.Since(start) > slowSync
	return err
}
