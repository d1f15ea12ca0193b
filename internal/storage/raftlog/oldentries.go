package raftlog

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/storage/datadir"
)

// segmentContent says where the entries of a segment begin.
type segmentContent struct {
	number uint64
	// first and term are of the lowest entry written to the segment, 0 if there is none. From the first write on,
	// every entry behind it was discarded in all earlier segments: the last segment whose first is
	// not above an index holds that entry.
	first, term uint64
	known       bool // first is right; else the segment was not read since the log was opened
	reset       bool // first is the marker of a reset: the segment has that entry's term, but not the entry
}

// note takes in the first of the entries of a block.
func (c *segmentContent) note(e *raftpb.Entry) {
	if c.first == 0 || e.GetIndex() <= c.first {
		c.first, c.term = e.GetIndex(), e.GetTerm()
		c.reset = false
	}
}

// noteReset records the marker of a reset, which discards the segment's earlier entries.
func (c *segmentContent) noteReset(marker *raftpb.Entry) {
	c.first, c.term = marker.GetIndex(), marker.GetTerm()
	c.reset = true
}

// content returns where the entries of the k-th segment begin; it reads the segment if need be.
func (l *Log) content(k int) (*segmentContent, error) {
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

// segmentOf returns the number in l.segments of the segment that holds entry i.
func (l *Log) segmentOf(i uint64) (int, error) {
	for k := len(l.segments) - 1; k >= 0; k-- {
		c, err := l.content(k)
		if err != nil {
			return 0, err
		}
		if c.first != 0 && c.first <= i {
			return k, nil
		}
	}
	return 0, raft.ErrCompacted
}

// readOld reads the k-th segment back. The last one is kept: who asks for old entries asks for the next ones soon.
func (l *Log) readOld(k int) (_ *scanner, err error) {
	number := l.segments[k].number
	defer func() {
		if datadir.IsDamage(err) {
			l.health.note(number, err)
		}
	}()
	if l.old != nil && l.old.segments[0].number == number {
		return l.old, nil
	}
	// Any checkpoint will do: the segment need not begin with entry 1.
	s := newScanner(l.dir.Identity().Seed(), Start{Index: 1, Segment: number})
	if err := s.image(0, imageOf(l.dir, number)); err != nil {
		return nil, err
	}
	name, end := datadir.Segments.Name(number), int64(0)
	if number == l.segment.number {
		end = l.segment.off
	}
	if s.end != end {
		return nil, datadir.Damaged(l.dir.File(name), "no longer has a valid block at offset %d", s.end)
	}
	l.old = s
	return s, nil
}

// oldRange returns entries from lo up to but without hi that are not in memory: at least one, and perhaps not
// all. After damage, all such entries count as compacted, so that raft sends a checkpoint instead.
// Any other failure is a *datadir.ReadError, as a panic: raft would wait for ever.
func (l *Log) oldRange(lo, hi uint64) ([]*raftpb.Entry, error) {
	if lo <= l.gone.Index {
		return nil, raft.ErrCompacted
	}
	k, err := l.segmentOf(lo)
	var old *scanner
	if err == nil {
		if l.old != nil && !l.old.holds(lo) {
			l.old = nil // the segment may have grown since
		}
		old, err = l.readOld(k)
	}
	if datadir.IsDamage(err) {
		l.gone = Start{Index: l.base, Term: l.baseTerm}
		return nil, raft.ErrCompacted
	}
	if err == nil && !old.holds(lo) {
		err = datadir.Damaged(l.dir.File(datadir.Segments.Name(l.segments[k].number)), "does not contain entry %d", lo)
	}
	if err != nil {
		panic(&datadir.ReadError{Err: err})
	}
	end := min(hi, old.span.last()+1, l.base+1) // what is in memory may have been replaced since
	for _, c := range l.segments[k+1:] {
		if c.first != 0 {
			end = min(end, c.first) // what stands behind was replaced
		}
	}
	from, to := lo-old.base-1, end-old.base-1
	return old.entries[from:to:to], nil
}
