//go:build !unix

package app

// IsClosedPipe returns false, because on this system only a write shows that a pipe's reader has exited.
func IsClosedPipe(any) bool { return false }
