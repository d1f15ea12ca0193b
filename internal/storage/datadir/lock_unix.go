//go:build unix

package datadir

import (
	"io"
	"os"
	"syscall"
)

// lockShared takes a read lock, which fails while a server runs and keeps one from starting. Unlike
// a server's own lock it does not write to the file.
func lockShared(f *os.File) error {
	return syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_RDLCK, Whence: io.SeekStart})
}
