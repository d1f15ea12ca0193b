package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const (
	blkioRoot = "/sys/fs/cgroup/blkio"
	// evictInterval is how long a page stays in the page cache. That imitates a history that is much
	// larger than the memory.
	evictInterval = 500 * time.Millisecond
)

var errNoThrottle = errors.New("cannot throttle the disk: that needs root, the blkio controller of cgroup v1, and TMPDIR on a block device")

// diskOps counts or limits the operations of a disk.
type diskOps struct{ reads, writes int }

// slowDisk is a cgroup that limits the disk operations of one server.
type slowDisk struct {
	cgroup
	device string // as major:minor
}

// newSlowDisks makes empty groups that last until the section cleans up. Start their servers
// afterwards, so that those have exited by then. Errors: errNoThrottle.
func (s *sitting) newSlowDisks(servers int) (disks []slowDisk, err error) {
	device, err := diskOf(s.dir)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNoThrottle, err)
	}
	for range servers {
		dir, err := os.MkdirTemp(blkioRoot, "raftbank-")
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errNoThrottle, err)
		}
		d := slowDisk{cgroup{dir}, device}
		s.cleanups = append(s.cleanups, func() {
			if err := d.remove(); err != nil {
				s.fail(err)
			}
		})
		if err := d.limit(diskOps{}); err != nil {
			return nil, fmt.Errorf("%w: %w", errNoThrottle, err)
		}
		disks = append(disks, d)
	}
	return disks, nil
}

// limit sets the operations per second; 0 removes a limit.
func (d slowDisk) limit(ops diskOps) error {
	return errors.Join(
		d.write("blkio.throttle.read_iops_device", fmt.Sprintf("%s %d", d.device, ops.reads)),
		d.write("blkio.throttle.write_iops_device", fmt.Sprintf("%s %d", d.device, ops.writes)))
}

// used returns the operations so far.
func (d slowDisk) used() (ops diskOps, err error) {
	text, err := os.ReadFile(filepath.Join(d.dir, "blkio.throttle.io_serviced"))
	if err != nil {
		return ops, err
	}
	_, counts, found := strings.Cut("\n"+string(text), "\n"+d.device)
	if found {
		_, err = fmt.Sscanf(counts, " Read %d\n"+d.device+" Write %d", &ops.reads, &ops.writes)
	}
	return ops, err
}

// perSecondSince returns the rate of the operations since an earlier count.
func (o diskOps) perSecondSince(earlier diskOps, at time.Time) diskOps {
	seconds := time.Since(at).Seconds()
	return diskOps{int(float64(o.reads-earlier.reads) / seconds), int(float64(o.writes-earlier.writes) / seconds)}
}

// diskBudget is the operations per second of a disk. Unless it is shared, writes are free.
type diskBudget struct {
	iops   int
	shared bool
}

// limits returns the limits that follow an interval with the given rates. A cgroup has no limit for
// the sum of reads and writes, so each gets what the other has left, and at least half. Unlike on a
// real disk, a write within its limit does not queue behind reads.
func (b diskBudget) limits(last diskOps) diskOps {
	if !b.shared {
		return diskOps{reads: b.iops}
	}
	return diskOps{reads: max(b.iops-last.writes, b.iops/2), writes: max(b.iops-last.reads, b.iops/2)}
}

// throttle keeps a data directory cold and the disk within a budget, until ctx ends. It returns the
// operations per second meanwhile.
func (d slowDisk) throttle(ctx context.Context, dataDir string, budget diskBudget) (mean diskOps, err error) {
	defer func() { err = errors.Join(err, d.limit(diskOps{})) }()
	began := time.Now()
	first, err := d.used()
	if err != nil {
		return mean, err
	}
	last := first
	var rate, limits diskOps
	for ctx.Err() == nil {
		at := time.Now()
		if next := budget.limits(rate); next != limits { // setting a limit restarts its accounting
			limits = next
			if err := d.limit(limits); err != nil {
				return mean, err
			}
		}
		if err := eachStateFile(dataDir, evict); err != nil {
			return mean, err
		}
		wait(ctx, evictInterval)
		now, err := d.used()
		if err != nil {
			return mean, err
		}
		rate = now.perSecondSince(last, at)
		last = now
	}
	return last.perSecondSince(first, began), nil
}

// eachStateFile opens each file of a running server's history and id index.
func eachStateFile(dataDir string, use func(*os.File) error) error {
	return filepath.WalkDir(filepath.Join(dataDir, "state"), func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		f, err := os.Open(path)
		if errors.Is(err, fs.ErrNotExist) { // the server has just deleted it
			return nil
		}
		if err != nil {
			return err
		}
		defer f.Close()
		return use(f)
	})
}
