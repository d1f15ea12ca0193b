//go:build !unix

package datadir

import "github.com/cockroachdb/pebble/v2/vfs"

// keepPrivate does nothing on systems without Unix permissions.
func keepPrivate(vfs.File) error { return nil }

// closeToOthers does nothing on systems without Unix permissions.
func closeToOthers(vfs.FS, string) error { return nil }

// checkPrivate accepts any file on systems without Unix permissions.
func checkPrivate(vfs.FS, string) error { return nil }

// fileNumber returns 0, for unknown, on systems without inode numbers.
func fileNumber(vfs.FileInfo) uint64 { return 0 }
