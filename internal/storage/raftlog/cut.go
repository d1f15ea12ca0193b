package raftlog

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/invariant"
)

// Trim drops entries up to an applied index from memory while they hold more than Options.MemoryBytes; they stay
// on disk.
func (l *Log) Trim(applied uint64) {
	if l.bytes <= l.memoryBytes {
		return
	}
	n, left := 0, l.bytes
	for n < len(l.entries) && l.base+uint64(n)+1 <= applied && left > l.memoryBytes/2 {
		left -= int64(len(l.entries[n].GetData()))
		n++
	}
	l.forget(n)
	l.followFloor()
}

// SegmentFor returns the number of the segment from which a start must read if a checkpoint at index is its beginning. The log may
// end before it, if the checkpoint comes from another replica.
func (l *Log) SegmentFor(index uint64) uint64 {
	k, _ := l.segmentOf(min(index, l.last())) // if no segment has that entry, all of them follow it
	return max(l.segments[k].number, l.health.firstSegment(index))
}

// BytesFrom returns about how many bytes of segments a member needs whose checkpoint reaches to an index.
func (l *Log) BytesFrom(index uint64) int64 {
	n := len(l.segments) - 1
	for n > 0 && (l.segments[n].first == 0 || l.segments[n].first > index) {
		n--
	}
	return int64(len(l.segments)-n) * l.segmentBytes
}

// Cut gives up segments that hold no entry from index on. A durable checkpoint must hold what they hold,
// and no other member may need them.
func (l *Log) Cut(index uint64) error {
	if err := l.usable(); err != nil {
		return err
	}
	k, err := l.segmentOf(index)
	if err != nil || k == 0 {
		return nil // nothing to give up; entry 0 is in no segment
	}
	if c := &l.segments[k]; c.first > l.gone.Index {
		l.gone.Index, l.gone.Term = c.first, c.term
	}
	if l.gone.Index > l.base {
		l.forget(int(l.gone.Index - l.base))
	}
	for _, gone := range l.segments[:k] {
		if err := l.giveUp(gone.number); err != nil {
			return l.fail("release a segment", err)
		}
	}
	invariant.Sometimes("storage: cut the log")
	l.segments = slices.Clone(l.segments[k:])
	l.old = nil
	// The names are not made durable: what comes back after a crash is given up again. Only a file that is to be used
	// again must not (see reuseSegment).
	return nil
}

// giveUp gives a segment's file a name that means nothing to a start, to be used again or deleted.
func (l *Log) giveUp(number uint64) error {
	name := l.dir.File(datadir.Segments.Name(number))
	info, err := l.dir.FS().Stat(name)
	if err != nil {
		return err
	}
	if info.Size() != l.segmentBytes || len(l.unused.pool) >= poolSegments {
		return l.unused.discard(l.dir, name)
	}
	free := name + freeSuffix
	l.unused.pool = append(l.unused.pool, free)
	return l.dir.FS().Rename(name, free)
}

// Reset lets the log begin anew behind an index: a checkpoint holds everything up to it, and the log ends before
// it. What the log held is given up.
func (l *Log) Reset(index, term uint64) error {
	if err := l.usable(); err != nil {
		return err
	}
	if l.last() > index {
		panic(fmt.Sprintf("raftlog: %s: reset to %d, but the log goes to %d", l.dir.Path(), index, l.last()))
	}
	l.hs.atLeast(Start{Index: index, Term: term})
	l.pending = true
	marker := &raftpb.Entry{Index: &index, Term: &term}
	if err := l.write(blockReset, []*raftpb.Entry{marker}, true); err != nil {
		return err
	}
	l.gone.Index, l.gone.Term = index, term
	l.span = span{base: index, baseTerm: term}
	l.segments[len(l.segments)-1].noteReset(marker)
	if err := l.Cut(index); err != nil {
		return err
	}
	// Surely gone: a later start that reads from behind the reset would take them for what comes before it.
	return l.dir.Sync()
}
