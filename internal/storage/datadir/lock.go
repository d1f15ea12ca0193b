package datadir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"runtime"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// windowsSharingViolation is ERROR_SHARING_VIOLATION: another process has the file open.
const windowsSharingViolation = syscall.Errno(32)

// Lock takes the lock of a directory, which lasts until it is closed or the process ends.
// Errors: ErrLocked.
func Lock(fsys vfs.FS, path string) (io.Closer, error) {
	lock, err := fsys.Lock(fsys.PathJoin(path, lockName))
	switch {
	case err == nil:
		return lock, nil
	case isHeld(err):
		return nil, Explain(ErrLocked,
			"data directory %s is in use by another process (%v): stop that server first, or specify another directory with --data-dir", path, err)
	case errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT):
		return nil, fmt.Errorf("lock data directory %s: %w: free some space on its disk and try again", path, err)
	}
	return nil, fmt.Errorf("lock data directory %s: %w", path, err)
}

// isHeld reports whether vfs.FS.Lock failed because the lock is taken, and not because of the disk.
func isHeld(err error) bool {
	var errno syscall.Errno
	switch {
	case errors.As(err, new(*fs.PathError)) || isNotExist(err):
		return false // the lock file could not be created
	case !errors.As(err, &errno):
		return true // Pebble's own check: this process holds the lock
	case runtime.GOOS == "windows" && errno == windowsSharingViolation:
		return true
	}
	return errno == syscall.EAGAIN || errno == syscall.EACCES // POSIX allows either
}
