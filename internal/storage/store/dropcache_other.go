//go:build !linux

package store

import "github.com/cockroachdb/pebble/v2/vfs"

// dropCache does nothing on this system, and leaves eviction to the kernel.
func dropCache(vfs.File, int64) {}
