//go:build !linux

package daemon

// addProcessCounters is implemented only on Linux.
func addProcessCounters(map[string]uint64) {}

// fileLimit returns 0, which means that the limit on open files is unknown.
func fileLimit() uint64 { return 0 }
