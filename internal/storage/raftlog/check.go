package raftlog

import (
	"errors"
	"io/fs"
	"runtime"

	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/scrub"
)

// Check is the scrub.Source of an open log, for one step. Its units are segments. It judges only
// the blocks that were synced when it began, so appends may continue while another goroutine uses it.
type Check struct {
	dir            *datadir.Dir
	first, current uint64 // segments
	syncedEnd      int64  // of the current one
	segmentBytes   int64
	spare          bool // the segment after the current one must exist

	damage  error  // the last that was found
	damaged uint64 // its segment
}

// BeginCheck returns a check of the log as it is. The log must not be cut or moved until EndCheck.
func (l *Log) BeginCheck() *Check {
	l.health.checking = true
	return &Check{
		dir: l.dir, first: l.segments[0].number, current: l.segment.number,
		syncedEnd: l.segment.syncedEnd, segmentBytes: l.segmentBytes, spare: l.spare,
	}
}

// EndCheck takes what a check has found, which then shows in Damage.
func (l *Log) EndCheck(c *Check) {
	l.health.checking = false
	if c.damage != nil {
		l.health.note(c.damaged, c.damage)
	}
}

// Checking reports whether a Check is in use.
func (l *Log) Checking() bool { return l.health.checking }

// Size implements scrub.Source. Only bytes that hold blocks count.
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
	// A start also reads the rest, and fails at an unreadable sector. This also brings back into the
	// page cache what the next appends will change.
	for off := used; off < v.size && err == nil; off += viewBytes {
		_, err = v.bytes(off, viewBytes)
		runtime.Gosched()
	}
	return used, err
}

// verifyBlocks reads up to the seal or the end of the synced blocks, and returns how far it got.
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
