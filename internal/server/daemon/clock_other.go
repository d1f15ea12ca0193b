//go:build !linux

package daemon

// sinceBoot is available only on Linux. Elsewhere the monotonic clock starts with the process.
func sinceBoot() (ns int64, ok bool) { return 0, false }

func bootID() string { return "" }
