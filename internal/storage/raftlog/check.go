package raftlog

import (
	"errors"
	"io/fs"
	"runtime"

	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/scrub"
)

// Check is the scrub.Source for one step of the scrub of an open log. Its units are segment
// numbers. It verifies only the blocks that were synced when BeginCheck was called, so another
// goroutine may use it while appends continue.
type Check struct {
	dir            *datadir.Dir
	first, current uint64 // numbers of the oldest and the current segment
	syncedEnd      int64  // of the current segment
	segmentBytes   int64
	spare          bool // the segment after the current one must exist

	damage  error  // the last damage found, or nil
	damaged uint64 // number of the segment with that damage
}

// BeginCheck returns a Check of the log's current contents. The caller must not compact the log
// until it has called EndCheck, and MovePastDamage does nothing in that time.
func (l *Log) BeginCheck() *Check {
	l.health.checking = true
	return &Check{
		dir: l.dir, first: l.segments[0].number, current: l.segment.number,
		syncedEnd: l.segment.syncedEnd, segmentBytes: l.segmentBytes, spare: l.spare,
	}
}

// EndCheck ends a check and records any damage that it found, which Damage then reports.
func (l *Log) EndCheck(c *Check) {
	l.health.checking = false
	if c.damage != nil {
		l.health.note(c.damaged, c.damage)
	}
}

// Checking reports whether a Check is in use.
func (l *Log) Checking() bool { return l.health.checking }

// Size implements scrub.Source. The range includes the spare segment after the current one, but
// bytes counts only the space that holds blocks.
func (c *Check) Size() (end, bytes uint64, err error) {
	return c.current + 2, (c.current-c.first)*uint64(c.segmentBytes) + uint64(c.syncedEnd), nil
}

// Verify implements scrub.Source. It reads one whole segment.
func (c *Check) Verify(s scrub.Span, _ uint64) (scrub.Result, error) {
	number := max(s.From, c.first)
	if number >= min(s.To, c.current+2) {
		return scrub.Result{Next: s.To}, nil
	}
	used, err := c.verifySegment(number)
	switch {
	case errors.Is(err, fs.ErrNotExist) && number > c.current && !c.spare:
	case datadir.IsDamage(err):
		c.damage, c.damaged = err, number
	case err != nil:
		return scrub.Result{}, err
	}
	return scrub.Result{Next: number + 1, Bytes: uint64(used)}, nil
}

func (c *Check) verifySegment(number uint64) (used int64, err error) {
	f, err := scrub.Uncached{FS: c.dir.FS()}.Open(c.dir.File(datadir.Segments.Name(number)))
	if err != nil {
		return 0, err
	}
	defer f.Close()
	v, err := viewSegment(c.dir, number)
	if err != nil {
		return 0, err
	}
	defer v.Close()
	used, err = c.verifyBlocks(v, number)
	// Read the unused rest too, because Open does and would fail on an unreadable sector. This also
	// reloads the pages that the next appends will modify into the page cache.
	for off := used; off < v.size && err == nil; off += viewBytes {
		_, err = v.bytes(off, viewBytes)
		runtime.Gosched()
	}
	return used, err
}

// verifyBlocks checks an earlier segment up to its seal, and the current segment up to syncedEnd.
// It returns the offset that it reached.
func (c *Check) verifyBlocks(v *segmentView, number uint64) (int64, error) {
	off, seed := int64(segmentHeaderSize), c.dir.Identity().Seed()
	var previous blockMeta
	for number < c.current && previous.kind != blockSeal || number == c.current && off < c.syncedEnd {
		m, payload, ok, err := v.block(off, seed, number)
		if err != nil {
			return off, err
		}
		if !ok || previous.number != 0 && m.number != previous.number+1 {
			return off, datadir.Damaged(v.name, "no longer has a valid block at offset %d", off)
		}
		previous = m
		off += blockSpace(len(payload))
	}
	return off, nil
}
