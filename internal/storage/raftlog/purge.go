package raftlog

import (
	"errors"
	"io/fs"
	"math"

	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/invariant"
)

// A purge removes all committed entries from the disk, because they may have text that was erased
// since. It takes the three steps of a move past damage (move.go), with two differences:
//
//   - A recycled file still has old entries. The log therefore moves to a new file, and recycles no
//     file from before the move.
//   - Nothing is wrong with the old segments, so the log's owner may keep them after step 2 for as
//     long as another member needs them.
//
// A purge has no state on disk. After a crash, the owner begins a new one.

// noRecycling is the value of unusedFiles.recycleFrom while a purge waits for its new segment.
const noRecycling = math.MaxUint64

// BeginPurge works towards step 1 of a purge of at least the entries up to through. The caller
// repeats the call, and runs the tasks of NextTask, until the result is not zero. It must then
// write a checkpoint at the result's Index or later, even if it has one already, and call EndPurge.
//
// Any error is fatal, as with Append.
func (l *Log) BeginPurge(through uint64) (Start, error) {
	if err := l.usable(); err != nil {
		return Start{}, err
	}
	if l.health.busy() || l.preparing != nil {
		return Start{}, nil
	}
	if l.unused.recycleFrom != noRecycling {
		return Start{}, l.stopRecycling()
	}
	if !l.spare || l.hs.commit < through || !l.canMove() {
		return Start{}, nil
	}
	if err := l.moveToNewSegment(); err != nil {
		return Start{}, err
	}
	l.unused.recycleFrom = l.health.moved.Segment
	return l.health.moved, nil
}

// stopRecycling gives up the pool, and the spare segment, which may be a recycled file. Prepare
// then creates a new one in the background.
func (l *Log) stopRecycling() error {
	u := &l.unused
	u.recycleFrom = noRecycling
	u.surplus = append(u.surplus, u.pool...)
	u.pool = nil
	l.spare = false
	err := l.dir.FS().Remove(l.dir.File(datadir.Segments.Name(l.segment.number + 1)))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return l.fail("remove the spare segment", err)
	}
	return nil
}

// EndPurge performs step 3. checkpoint is the last durable one. If ended is false, the caller must
// try again later. The entries stay in memory until Trim evicts them, and a task of NextTask
// deletes the files.
//
// Any error is fatal, as with Append.
func (l *Log) EndPurge(checkpoint Start) (ended bool, err error) {
	if err := l.usable(); err != nil {
		return false, err
	}
	if l.health.busy() {
		return false, nil
	}
	moved := l.health.moved
	if moved == (Start{}) { // a move past damage has removed the segments in the meantime
		return true, nil
	}
	invariant.Check(checkpoint.Segment >= moved.Segment && checkpoint.Index >= moved.Index, "a checkpoint replaces the purged segments")
	return true, l.endMove()
}
