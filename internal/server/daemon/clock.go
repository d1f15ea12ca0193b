package daemon

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/server/eventloop"
	"raftbank/internal/support/platform"
)

// clockFile is the file in the data directory that carries the server's trusted clock offset across
// a restart of the process. It is valid only until the machine reboots, so it is never synced, and
// a missing or unreadable one is ignored.
const clockFile = "clock"

// hostClock reads the machine's clocks for the server.
type hostClock struct {
	fs   vfs.FS
	path string
	boot string // identifies the machine's boot; "": unknown, and nothing is saved
	// last is the previous result of time.Now, and monotonicNs is the monotonic clock at that
	// moment.
	last        time.Time
	monotonicNs int64
	// savedNs is the offset that was last loaded or saved.
	savedNs int64
}

func newHostClock(fs vfs.FS, path string) *hostClock {
	c := &hostClock{fs: fs, path: path, last: time.Now()}
	if ns, ok := platform.SinceBoot(); ok {
		c.boot, c.monotonicNs = platform.BootID(), ns
	}
	return c
}

// read returns the wall clock and the monotonic clock. Go's monotonic clock is cheap to read but
// stops while the machine is suspended, so read asks the kernel for the time since boot whenever
// the two clocks have advanced by different amounts.
func (c *hostClock) read() eventloop.ClockReading {
	now := time.Now()
	passed := now.Sub(c.last)
	c.monotonicNs += int64(passed)
	if (now.Round(0).Sub(c.last.Round(0)) - passed).Abs() > 10*time.Millisecond {
		if ns, ok := platform.SinceBoot(); ok {
			c.monotonicNs = ns
		}
	}
	c.last = now
	return eventloop.ClockReading{WallNs: now.UnixNano(), MonotonicNs: c.monotonicNs}
}

// load returns the offset that an earlier process saved since the machine's boot, or nil.
func (c *hostClock) load() *int64 {
	f, err := c.fs.Open(c.path)
	if err != nil {
		return nil
	}
	defer f.Close()
	var boot, end string
	var offsetNs int64
	if _, err := fmt.Fscan(io.LimitReader(f, 256), &boot, &offsetNs, &end); err != nil || boot != c.boot {
		return nil
	}
	c.savedNs = offsetNs
	return &offsetNs
}

// save writes the offset if it has changed noticeably. A failed write is not repeated.
func (c *hostClock) save(offsetNs int64) error {
	if c.boot == "" || max(offsetNs-c.savedNs, c.savedNs-offsetNs) <= eventloop.ClockToleranceNs {
		return nil
	}
	c.savedNs = offsetNs
	f, err := c.fs.Create(c.path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(f, c.boot, offsetNs, "ns") // the unit shows that the number is complete
	return errors.Join(err, f.Close())
}
