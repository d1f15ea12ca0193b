package datadir

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"raftbank/internal/support/platform"
)

// This file is for readers that cannot or must not change a data directory. Open writes to it, so
// they open a copy.

// IsReadOnly reports whether the data directory at path is on a read-only file system.
func IsReadOnly(path string) bool {
	f, err := os.OpenFile(filepath.Join(path, identityName), os.O_WRONLY, 0)
	if err == nil {
		_ = f.Close() // nothing was written
	}
	return platform.IsReadOnly(err)
}

// LockShared keeps a server from running on the data directory at path until the lock is closed. It
// writes nothing. Errors: ErrLocked.
func LockShared(path string) (io.Closer, error) {
	f, err := os.Open(filepath.Join(path, lockName))
	if errors.Is(err, fs.ErrNotExist) { // a copy that no server has run on
		return io.NopCloser(nil), nil
	}
	if err != nil {
		return nil, err
	}
	if err := lockShared(f); err != nil {
		_ = f.Close() // it was only read
		return nil, Explain(ErrLocked, "%s is in use by a running server (%v): stop all servers of the bank first", path, err)
	}
	return f, nil
}

// Copy copies the data directory at path to a new or empty directory. The caller holds LockShared.
func Copy(path, to string) error { return os.CopyFS(to, withoutLock{os.DirFS(path)}) }

// withoutLock hides the lock file from a copy: closing any descriptor of a file releases this
// process's lock on it. It also hides lost+found.
type withoutLock struct{ fs.FS }

func (w withoutLock) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(w.FS, name)
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return e.Name() == lockName || platform.IsLostAndFound(e) }), err
}
