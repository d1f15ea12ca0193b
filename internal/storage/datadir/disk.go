package datadir

import (
	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/support/platform"
)

// Disk returns the machine's file system. Use it instead of vfs.Default, which fails on Windows
// whenever a virus scanner or an indexer has a file open.
func Disk() vfs.FS {
	if platform.ReplacesOpenFiles {
		return vfs.Default
	}
	return retryingFS{vfs.Default}
}

// retryingFS repeats operations while another program has their file open.
type retryingFS struct{ vfs.FS }

// Unwrap implements vfs.FS.
func (f retryingFS) Unwrap() vfs.FS { return f.FS }

// Create implements vfs.FS.
func (f retryingFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return retryOpen(func() (vfs.File, error) { return f.FS.Create(name, c) })
}

// Open implements vfs.FS.
func (f retryingFS) Open(name string, o ...vfs.OpenOption) (vfs.File, error) {
	return retryOpen(func() (vfs.File, error) { return f.FS.Open(name, o...) })
}

// OpenReadWrite implements vfs.FS.
func (f retryingFS) OpenReadWrite(name string, c vfs.DiskWriteCategory, o ...vfs.OpenOption) (vfs.File, error) {
	return retryOpen(func() (vfs.File, error) { return f.FS.OpenReadWrite(name, c, o...) })
}

// Remove implements vfs.FS.
func (f retryingFS) Remove(name string) error {
	return platform.RetryWhileBusy(func() error { return f.FS.Remove(name) })
}

// RemoveAll implements vfs.FS.
func (f retryingFS) RemoveAll(name string) error {
	return platform.RetryWhileBusy(func() error { return f.FS.RemoveAll(name) })
}

// Rename implements vfs.FS.
func (f retryingFS) Rename(from, to string) error {
	return platform.RetryWhileBusy(func() error { return f.FS.Rename(from, to) })
}

func retryOpen(open func() (vfs.File, error)) (file vfs.File, err error) {
	err = platform.RetryWhileBusy(func() error {
		file, err = open()
		return err
	})
	return file, err
}
