//go:build !linux || !(amd64 || arm64)

package raftlog

import "github.com/cockroachdb/pebble/v2/vfs"

// quick returns f unchanged. Raw system calls are used only on Linux on amd64 and arm64.
func quick(f vfs.File) vfs.File { return f }
