package daemon

import (
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// sinceBoot returns the nanoseconds since the machine's boot, including time spent suspended.
func sinceBoot() (ns int64, ok bool) {
	var t unix.Timespec
	err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &t)
	return t.Nano(), err == nil
}

// bootID returns an identifier that changes at each boot of the machine, or "" if it cannot be
// read.
func bootID() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return strings.TrimSpace(string(id))
}
