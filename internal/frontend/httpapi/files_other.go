//go:build !unix

package httpapi

// openFileLimit returns 0, since this system has no such limit.
func openFileLimit() uint64 { return 0 }
