//go:build unix

package cli

import (
	"errors"
	"os"
	"syscall"
)

// keepPrivate sets the umask so that only the owner can access the files that this process creates,
// such as data directories and logs.
func keepPrivate() { syscall.Umask(0o077) }

// lockedByOther locks a file until it is closed, and reports whether another process has the lock.
// The lock only improves a message, because every server locks its own directory, so a file system
// without locks is no error. It uses flock: a POSIX lock would be released when the search for data
// directories opens and closes the file.
func lockedByOther(f *os.File) bool {
	return errors.Is(syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB), syscall.EWOULDBLOCK)
}
