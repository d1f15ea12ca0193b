package raftlog

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/storage/datadir"
)

// segmentInfo records the index at which a segment's entries begin.
type segmentInfo struct {
	number uint64
	// first and term identify the lowest entry written to the segment, and are 0 if it has no
	// entries. Writing that entry superseded all entries from its index on in earlier segments. So
	// entry i is in the last segment whose first is non-zero and at most i.
	first, term uint64
	// known is false for a segment that Open skipped and that has not been read since. Only number
	// is valid then.
	known bool
	// reset is true if first comes from a reset block. The segment then has that entry's index and
	// term, but not its data.
	reset bool
}

// note updates c for a new block whose first entry is e.
func (c *segmentInfo) note(e *raftpb.Entry) {
	if c.first == 0 || e.GetIndex() <= c.first {
		c.first, c.term = e.GetIndex(), e.GetTerm()
		c.reset = false
	}
}

// noteReset records the marker of a reset, which discards the segment's earlier entries.
func (c *segmentInfo) noteReset(marker *raftpb.Entry) {
	c.first, c.term = marker.GetIndex(), marker.GetTerm()
	c.reset = true
}

// segmentInfoAt returns l.segments[k], after reading the segment if its first entry is not known
// yet.
func (l *Log) segmentInfoAt(k int) (*segmentInfo, error) {
	c := &l.segments[k]
	if !c.known {
		s, err := l.readOld(k)
		if err != nil {
			return nil, err
		}
		*c = s.segments[0]
	}
	return c, nil
}

// segmentOf returns the position in l.segments of the segment that holds entry i, or
// raft.ErrCompacted if all segments begin after it.
func (l *Log) segmentOf(i uint64) (int, error) {
	for k := len(l.segments) - 1; k >= 0; k-- {
		c, err := l.segmentInfoAt(k)
		if err != nil {
			return 0, err
		}
		if c.first != 0 && c.first <= i {
			return k, nil
		}
	}
	return 0, raft.ErrCompacted
}

// readOld reads the entries of l.segments[k] from disk, and records any damage in l.health. The
// last segment read is cached, because a lagging follower reads old entries in order.
func (l *Log) readOld(k int) (_ *scanner, err error) {
	number := l.segments[k].number
	defer func() {
		if datadir.IsDamage(err) {
			l.health.note(number, err)
		}
	}()
	if l.cached != nil && l.cached.segments[0].number == number {
		return l.cached, nil
	}
	// Any non-zero Index makes the scanner accept a segment that begins in the middle of the log.
	s := newScanner(l.dir.Identity().Seed(), Start{Index: 1, Segment: number})
	if err := s.scanSegment(0, sourceOf(l.dir, number)); err != nil {
		return nil, err
	}
	// The scan of the current segment must end at the write offset. Any other segment must end with
	// a seal, which leaves s.end at 0.
	name, end := datadir.Segments.Name(number), int64(0)
	if number == l.segment.number {
		end = l.segment.off
	}
	if s.end != end {
		return nil, datadir.Damaged(l.dir.File(name), "no longer has a valid block at offset %d", s.end)
	}
	l.cached = s
	return s, nil
}

// oldRange reads entries in [lo, hi) that have been evicted from memory. It returns at least entry
// lo, but stops at the end of that entry's segment.
//
// If it finds damage, all entries that are not in memory count as compacted from then on, so that
// Raft sends the follower a checkpoint instead. Any other failure causes a panic with a
// *datadir.ReadError: Raft cannot handle the error, and would wait forever.
func (l *Log) oldRange(lo, hi uint64) ([]*raftpb.Entry, error) {
	if lo <= l.compacted.Index {
		return nil, raft.ErrCompacted
	}
	k, err := l.segmentOf(lo)
	var old *scanner
	if err == nil {
		if l.cached != nil && !l.cached.holds(lo) {
			l.cached = nil // the segment may have grown since
		}
		old, err = l.readOld(k)
	}
	if datadir.IsDamage(err) {
		l.compacted = Start{Index: l.base, Term: l.baseTerm}
		return nil, raft.ErrCompacted
	}
	if err == nil && !old.holds(lo) {
		err = datadir.Damaged(l.dir.File(datadir.Segments.Name(l.segments[k].number)), "does not contain entry %d", lo)
	}
	if err != nil {
		panic(&datadir.ReadError{Err: err})
	}
	end := min(hi, old.span.last()+1, l.base+1) // entries in memory may have replaced the cached ones
	for _, c := range l.segments[k+1:] {
		if c.first != 0 {
			end = min(end, c.first) // a later segment supersedes the entries from its first on
		}
	}
	from, to := lo-old.base-1, end-old.base-1
	return old.entries[from:to:to], nil
}
