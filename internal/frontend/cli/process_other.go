//go:build !unix

package cli

import "os"

// keepPrivate does nothing where files have no such mode.
func keepPrivate() {}

// lockedByOther cannot tell without flock. Every server still locks its own directory.
func lockedByOther(*os.File) bool { return false }
