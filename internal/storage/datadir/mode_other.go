//go:build !unix

package datadir

import "github.com/cockroachdb/pebble/v2/vfs"

// keepPrivate does nothing where files have no such mode.
func keepPrivate(vfs.File) error { return nil }

// closeToOthers does nothing where directories have no such mode.
func closeToOthers(vfs.FS, string) error { return nil }

// checkPrivate accepts any file where files have no such mode.
func checkPrivate(vfs.FS, string) error { return nil }

// fileNumber tells nothing where files have no number.
func fileNumber(vfs.FileInfo) uint64 { return 0 }
