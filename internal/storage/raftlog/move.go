package raftlog

import (
	"errors"
	"io/fs"
	"slices"

	"raftbank/internal/storage/datadir"
)

// A running server has every entry either applied or in memory, so it needs no peer to move past
// damage in its log:
//
//  1. The log continues in a new segment, whose first block has the HardState and a copy of all
//     uncommitted entries. To a start, that is an ordinary replacement of those entries.
//  2. The owner makes a checkpoint of all other entries, which names that segment or a later one.
//  3. The earlier segments are removed. After a crash before this, a start does not need them.

// maxMovedBytes bounds the uncommitted entries that step 1 copies. With more, it waits.
const maxMovedBytes = maxBlockBytes / 4

// health is what an open log knows about damage to its segments.
type health struct {
	checking bool
	damage   string // "": none is known
	// moved is the segment of step 1, with the entry before those copied; zero until then.
	moved Start
	// floor is moved of the last complete move: no segment has the entries up to it.
	floor Start
}

func (h *health) note(segment uint64, damage error) {
	h.damage = datadir.What(damage)
	if segment >= h.moved.Segment {
		h.moved = Start{}
	}
}

// firstSegment returns the earliest segment that a checkpoint at an index may name.
func (h *health) firstSegment(index uint64) uint64 {
	if index < h.moved.Index {
		return 0
	}
	return h.moved.Segment
}

// Damage describes the damage that the log has not moved past yet, or returns "".
func (l *Log) Damage() string { return l.health.damage }

// MovePastDamage takes the next step, given the last durable checkpoint. If due is not 0, it waits
// for a new checkpoint that reaches at least that index, even if the last one does already.
// Any error is fatal, as one of Append is.
func (l *Log) MovePastDamage(checkpoint Start) (due uint64, err error) {
	h := &l.health
	if h.damage == "" || h.checking {
		return 0, nil
	}
	if err := l.usable(); err != nil {
		return 0, err
	}
	if h.moved == (Start{}) {
		return 0, l.moveToNewSegment()
	}
	due = max(h.moved.Index, l.gone.Index)
	if checkpoint.Segment < h.moved.Segment || checkpoint.Index < due {
		return due, nil
	}
	if err := l.removeBefore(h.moved.Segment); err != nil {
		return 0, l.fail("remove a damaged segment", err)
	}
	*h = health{floor: h.moved}
	l.followFloor()
	return 0, nil
}

func (l *Log) moveToNewSegment() error {
	commit := l.hs.commit
	uncommitted := l.entries[commit-l.base:]
	if commit == 0 || dataBytes(uncommitted) > maxMovedBytes {
		return nil
	}
	term, err := l.Term(commit)
	if err != nil {
		return err
	}
	if l.preparing != nil {
		if err := l.prepared(); err != nil {
			return err
		}
	}
	l.spare = false // it may be what is damaged
	if err := l.rollover(blockAlign); err != nil {
		return err
	}
	if err := l.write(blockData, uncommitted, true); err != nil {
		return err
	}
	if len(uncommitted) > 0 {
		l.segments[len(l.segments)-1].note(uncommitted[0])
	}
	l.health.moved = Start{Index: commit, Term: term, Segment: l.segment.number}
	return l.Mark()
}

// removeBefore durably removes the segments before a number. Their files are not used again.
func (l *Log) removeBefore(number uint64) error {
	for l.segments[0].number < number {
		err := l.unused.discard(l.dir, l.dir.File(datadir.Segments.Name(l.segments[0].number)))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		l.segments = slices.Delete(l.segments, 0, 1)
	}
	l.old = nil
	return l.dir.Sync()
}

// followFloor gives up the entries of removed segments once they have left memory. Until then, a
// follower that is only a little behind need not fetch a checkpoint.
func (l *Log) followFloor() {
	oldest := l.health.floor
	if l.base < oldest.Index {
		oldest = Start{Index: l.base, Term: l.baseTerm}
	}
	if oldest.Index > l.gone.Index {
		l.gone = oldest
	}
}

// skipDamagedSegments continues an Open that has met damage before the checkpoint's segment, without
// those segments. Only followers could have used them.
func (l *Log) skipDamagedSegments(s *scanner) error {
	l.health = health{}
	if err := l.removeBefore(s.start.Segment); err != nil {
		return err
	}
	s.segments = l.segments
	return l.takeScan(s, nil)
}
