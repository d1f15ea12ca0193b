package datadir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/support/platform"
)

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
	case platform.IsDiskFull(err):
		return nil, fmt.Errorf("lock data directory %s: %w: free some space on its disk and try again", path, err)
	}
	return nil, fmt.Errorf("lock data directory %s: %w", path, err)
}

// isHeld reports whether vfs.FS.Lock failed because the lock is taken, and not because of the disk.
func isHeld(err error) bool {
	switch {
	case errors.As(err, new(*fs.PathError)) || isNotExist(err):
		return false // the lock file could not be created
	case !errors.As(err, new(syscall.Errno)):
		return true // Pebble's own check: this process holds the lock
	}
	return platform.IsLockHeld(err)
}
