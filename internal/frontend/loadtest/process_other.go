//go:build !linux

package loadtest

import (
	"errors"
	"time"
)

func sleep(d time.Duration) { time.Sleep(d) }

// ownUsage knows nothing: only Linux is asked for a process's own figures.
func ownUsage() map[string]uint64 { return nil }

// ProcessUsage fails: only Linux is asked for other processes' figures.
func ProcessUsage(...int) (map[string]uint64, error) {
	return nil, errNoProcesses
}

// ProcessTree fails like ProcessUsage.
func ProcessTree(...int) ([]int, error) { return nil, errNoProcesses }

var errNoProcesses = errors.New("process metrics are not supported on this operating system")
