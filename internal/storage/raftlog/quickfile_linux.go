//go:build amd64 || arm64

package raftlog

import (
	"syscall"
	"time"
	"unsafe"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const (
	// quickBytes is how much is written and synced without giving up the processor.
	quickBytes = 16 << 10
	// slowSync is how long a sync may take at most for the next one to keep the processor. On a busy
	// machine, a sync on a fast disk also takes a few milliseconds.
	slowSync = 10 * time.Millisecond
)

// quickFile is a file of the log on a disk of this machine. Go's scheduler takes the processor from a goroutine that waits in a system
// call and gives it back afterwards: at one transfer at a time that costs as much as the sync itself. So a small write, and its sync,
// keep the processor. They last about 0.1 ms, and what arrives meanwhile would have to wait for the write's end anyhow. A disk that has
// become slow gets ordinary calls, so that connections are read while it works.
type quickFile struct {
	vfs.File
	fd       uintptr
	unsynced int  // bytes written since the last sync
	slow     bool // the last sync took longer than slowSync
}

// quick returns a file of vfs.Default with cheaper small writes. One goroutine may use it.
func quick(f vfs.File) vfs.File {
	if f.Fd() == vfs.InvalidFd {
		return f
	}
	return &quickFile{File: f, fd: f.Fd()}
}

// WriteAt implements vfs.File. What a quick write leaves, an ordinary one writes, or says why not.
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
		err = e // not tried again: a second sync may say nothing of what the first has lost
	}
	f.unsynced, f.slow = 0, time.Since(start) > slowSync
	return err
}
