package daemon

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"syscall"
)

// fileLimit returns how many files this process may have open. Go has raised the soft limit to the hard one at its start.
func fileLimit() uint64 {
	var r syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &r) != nil {
		return 0
	}
	return r.Cur
}

// processFigures adds what the kernel says of this process: CPU time in microseconds, resident memory
// now, open files, sockets included, and bytes that it caused to be written to disks. What the kernel does not say is left out.
func processFigures(m map[string]uint64) {
	var u syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &u) == nil {
		m["cpu_us"] = uint64(u.Utime.Nano()+u.Stime.Nano()) / 1000
	}
	if b, err := os.ReadFile("/proc/self/statm"); err == nil {
		if f := bytes.Fields(b); len(f) > 1 {
			if pages, err := strconv.ParseUint(string(f[1]), 10, 64); err == nil {
				m["rss_bytes"] = pages * uint64(os.Getpagesize())
			}
		}
	}
	if files, err := os.ReadDir("/proc/self/fd"); err == nil {
		m["open_files"] = uint64(len(files)) - 1 // without the one that reads this
	}
	if b, err := os.ReadFile("/proc/self/io"); err == nil {
		for line := range bytes.Lines(b) {
			var n uint64
			if _, err := fmt.Sscanf(string(line), "write_bytes: %d", &n); err == nil {
				m["disk_bytes"] = n
			}
		}
	}
}
