package main

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// diskOf returns the major:minor of the whole disk that has a directory.
func diskOf(dir string) (string, error) {
	var stat unix.Stat_t
	if err := unix.Stat(dir, &stat); err != nil {
		return "", err
	}
	device := fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(stat.Dev), unix.Minor(stat.Dev))
	if _, err := os.Stat(device + "/partition"); err == nil {
		device += "/.."
	}
	text, err := os.ReadFile(device + "/dev")
	return strings.TrimSpace(string(text)), err
}

// evict drops a file from the page cache.
func evict(f *os.File) error { return unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED) }
