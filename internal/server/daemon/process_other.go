//go:build !linux

package daemon

// addProcessCounters is implemented only on Linux.
func addProcessCounters(map[string]uint64) {}
