//go:build !linux

package daemon

// processFigures adds nothing: only Linux is asked for a process's own figures.
func processFigures(map[string]uint64) {}

// fileLimit returns 0: how many files the process may have open is not known.
func fileLimit() uint64 { return 0 }
