package platform

import (
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// SinceBoot returns the nanoseconds since the machine's boot, including the time that it was
// suspended, which Go's monotonic clock leaves out.
func SinceBoot() (ns int64, ok bool) {
	var t unix.Timespec
	err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &t)
	return t.Nano(), err == nil
}

// BootID returns an identifier that changes at each boot of the machine, or "" if it is unknown.
func BootID() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return strings.TrimSpace(string(id))
}
