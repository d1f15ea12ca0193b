package platform

import "golang.org/x/sys/unix"

// SinceBoot returns the nanoseconds since the machine's boot, including the time that it slept,
// which Go's monotonic clock leaves out.
func SinceBoot() (ns int64, ok bool) {
	var t unix.Timespec
	err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &t) // unlike Linux's, it continues during sleep
	return t.Nano(), err == nil
}

// BootID returns "", for unknown.
func BootID() string { return "" }
