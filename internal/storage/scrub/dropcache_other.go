//go:build !linux

package scrub

import "github.com/cockroachdb/pebble/v2/vfs"

// DropCache does nothing on this system, so reads may be answered from its cache.
func DropCache(vfs.File) {}
