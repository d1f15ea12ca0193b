package daemon

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"syscall"
)

// addProcessCounters adds the kernel's measurements of this process: CPU time in microseconds,
// resident memory, open files including sockets, and bytes written to disk. It omits any that the
// kernel does not provide.
func addProcessCounters(m map[string]uint64) {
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
		m["open_files"] = uint64(len(files)) - 1 // excluding the descriptor that ReadDir used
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
