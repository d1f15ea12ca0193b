package raftlog

import (
	"slices"

	"raftbank/internal/storage/datadir"
)

// A running server can recover from damage to its log without help from a peer, because every entry
// is either applied or still in memory. It moves past the damage in three steps:
//
//  1. The log rolls over to a new segment, whose first block has the HardState and a copy of all
//     uncommitted entries. To recovery, that looks like an ordinary replacement of those entries.
//  2. The log's owner writes a checkpoint that covers all other entries and names that segment or a
//     later one.
//  3. The log removes the earlier segments. If the server crashes between steps 2 and 3, Open does
//     not need them.

// maxMovedBytes limits the uncommitted entries that step 1 copies. If there are more, the step is
// postponed.
const maxMovedBytes = maxBlockBytes / 4

// health is what an open log knows about damage to its segments. A purge uses moved and floor too.
type health struct {
	checking bool   // true between BeginCheck and EndCheck
	damage   string // description of the damage, or "" if none is known
	// moved is set by step 1, and zero before it. It holds the new segment's number, and the index
	// and term of the last committed entry at that time.
	moved Start
	// floor is the value that moved had in the last completed move. The entries up to it are no
	// longer on disk, but may still be in memory.
	floor Start
}

// note records damage in a segment. If step 3 would not remove that segment, the move starts over.
func (h *health) note(segment uint64, damage error) {
	h.damage = datadir.DamageText(damage)
	if segment >= h.moved.Segment {
		h.moved = Start{}
	}
}

// busy reports whether a check or a move past damage is in progress.
func (h *health) busy() bool { return h.checking || h.damage != "" }

// firstSegment returns the earliest segment that a checkpoint at an index may name.
func (h *health) firstSegment(index uint64) uint64 {
	if index < h.moved.Index {
		return 0
	}
	return h.moved.Segment
}

// Damage describes the damage that the log has not moved past yet, or returns "".
func (l *Log) Damage() string { return l.health.damage }

// MovePastDamage performs the next step of recovering from known damage, if there is any.
// checkpoint is the last durable checkpoint. If due is not 0, the caller must write a new
// checkpoint at that index or later. It must do so even if the last checkpoint reaches that index,
// because the new one has to name the new segment.
//
// Any error is fatal, as with Append.
func (l *Log) MovePastDamage(checkpoint Start) (due uint64, err error) {
	h := &l.health
	if h.damage == "" || h.checking {
		return 0, nil
	}
	if err := l.usable(); err != nil {
		return 0, err
	}
	if h.moved == (Start{}) {
		return 0, l.moveFromDamage()
	}
	due = max(h.moved.Index, l.compacted.Index)
	if checkpoint.Segment < h.moved.Segment || checkpoint.Index < due {
		return due, nil
	}
	return 0, l.endMove()
}

// moveFromDamage performs step 1, or does nothing if that has to be postponed.
func (l *Log) moveFromDamage() error {
	if !l.canMove() {
		return nil
	}
	if l.preparing != nil {
		if err := l.awaitPreparation(); err != nil {
			return err
		}
	}
	l.spare = false // recreate the spare segment, which may be the damaged one
	return l.moveToNewSegment()
}

// canMove reports whether step 1 is possible now. The log learns a commit index one turn after its
// entries may have been applied, so Trim may have evicted entries that still count as uncommitted.
func (l *Log) canMove() bool {
	commit := l.hs.commit
	return commit > 0 && commit >= l.base && dataBytes(l.entries[commit-l.base:]) <= maxMovedBytes
}

// moveToNewSegment performs step 1, which must be possible.
func (l *Log) moveToNewSegment() error {
	commit := l.hs.commit
	uncommitted := l.entries[commit-l.base:]
	term, err := l.Term(commit)
	if err != nil {
		return err
	}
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

// endMove performs step 3.
func (l *Log) endMove() error {
	if err := l.removeBefore(l.health.moved.Segment); err != nil {
		return l.fail("remove a segment", err)
	}
	l.health = health{floor: l.health.moved}
	l.compactToFloor()
	return nil
}

// removeBefore durably removes all segments with a lower number, including those that an
// interrupted compaction has left before a gap. Their files may be damaged or have erased text, so
// they are not recycled.
func (l *Log) removeBefore(number uint64) error {
	onDisk, err := datadir.Segments.In(l.dir.FS(), l.dir.Path())
	if err != nil {
		return err
	}
	for _, n := range onDisk {
		if n >= number {
			break
		}
		if err := l.unused.discard(l.dir, l.dir.File(datadir.Segments.Name(n))); err != nil {
			return err
		}
	}
	l.segments = slices.DeleteFunc(l.segments, func(s segmentInfo) bool { return s.number < number })
	l.cached = nil
	return l.dir.Sync()
}

// compactToFloor advances FirstIndex past the entries whose segments a move has removed, but only
// as far as they have also been evicted from memory. While they are in memory, a follower that is
// slightly behind can catch up without fetching a checkpoint.
func (l *Log) compactToFloor() {
	oldest := l.health.floor
	if l.base < oldest.Index {
		oldest = Start{Index: l.base, Term: l.baseTerm}
	}
	if oldest.Index > l.compacted.Index {
		l.compacted = oldest
	}
}

// skipDamagedSegments handles damage that Open finds before the checkpoint's segment. It removes
// all segments before that one and runs adoptScan again. Only lagging followers could have used
// them.
func (l *Log) skipDamagedSegments(s *scanner) error {
	l.health = health{}
	if err := l.removeBefore(s.start.Segment); err != nil {
		return err
	}
	s.segments = l.segments
	return l.adoptScan(s, nil)
}
