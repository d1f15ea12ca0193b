package raftlog

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/invariant"
)

// Trim evicts the oldest entries from memory once their data exceeds Options.MemoryBytes, until
// half of that is left. It evicts only entries up to applied. They remain readable from disk.
func (l *Log) Trim(applied uint64) {
	if l.bytes <= l.memoryBytes {
		return
	}
	n, left := 0, l.bytes
	for n < len(l.entries) && l.base+uint64(n)+1 <= applied && left > l.memoryBytes/2 {
		left -= int64(len(l.entries[n].GetData()))
		n++
	}
	l.dropFirst(n)
	l.compactToFloor()
}

// SegmentFor returns the Start.Segment to record in a checkpoint at index: the first segment that
// Open must scan to continue from that checkpoint. If the checkpoint comes from another replica,
// index may be beyond the end of the log.
func (l *Log) SegmentFor(index uint64) uint64 {
	k, _ := l.segmentOf(min(index, l.last())) // 0 on error: then scan all segments
	return max(l.segments[k].number, l.health.firstSegment(index))
}

// BytesFrom estimates the size of the segments that must be retained for a member whose checkpoint
// ends at index.
func (l *Log) BytesFrom(index uint64) int64 {
	n := len(l.segments) - 1
	for n > 0 && (l.segments[n].first == 0 || l.segments[n].first > index) {
		n--
	}
	return int64(len(l.segments)-n) * l.segmentBytes
}

// Compact releases the segments before the one that holds entry index, and advances FirstIndex
// accordingly. A durable checkpoint must cover the entries up to index. A follower that still needs
// a released entry has to fetch a checkpoint instead.
func (l *Log) Compact(index uint64) error {
	if err := l.usable(); err != nil {
		return err
	}
	k, err := l.segmentOf(index)
	if err != nil || k == 0 {
		return nil // nothing to release; entry 0 is in no segment
	}
	if c := &l.segments[k]; c.first > l.compacted.Index {
		l.compacted.Index, l.compacted.Term = c.first, c.term
	}
	if l.compacted.Index > l.base {
		l.dropFirst(int(l.compacted.Index - l.base))
	}
	for _, gone := range l.segments[:k] {
		if err := l.releaseSegment(gone.number); err != nil {
			return l.fail("release a segment", err)
		}
	}
	invariant.Sometimes("storage: cut the log")
	l.segments = slices.Clone(l.segments[k:])
	l.cached = nil
	// The directory is not synced, because a segment that reappears after a crash is harmless. That
	// changes once its file is recycled, so reuseSegment syncs first.
	return nil
}

// KeepForReuse announces that each call of Compact will release about this many bytes. The log then
// keeps enough files for recycling, because it would otherwise fill as many new ones with zeros.
func (l *Log) KeepForReuse(bytes int64) {
	needed := int(bytes/l.segmentBytes) + 2 // the interval begins and ends within a segment
	l.unused.extra = max(0, needed-poolSegments)
}

// releaseSegment renames a segment's file so that Open ignores it. The file goes into the pool for
// recycling, or is queued for deletion if the pool is full, the file has an unusual size, or it is
// from before a purge.
func (l *Log) releaseSegment(number uint64) error {
	name := l.dir.File(datadir.Segments.Name(number))
	info, err := l.dir.FS().Stat(name)
	if err != nil {
		return err
	}
	poolIsFull := len(l.unused.pool) >= poolSegments+l.unused.extra
	if poolIsFull || info.Size() != l.segmentBytes || number < l.unused.recycleFrom {
		return l.unused.discard(l.dir, name)
	}
	free := name + freeSuffix
	l.unused.pool = append(l.unused.pool, free)
	return l.dir.FS().Rename(name, free)
}

// Reset discards all entries and restarts the log after the entry with the given index and term.
// Open calls it after a checkpoint from another replica, which ends with that entry, has been
// installed. It panics if the log extends beyond index.
func (l *Log) Reset(index, term uint64) error {
	if err := l.usable(); err != nil {
		return err
	}
	if l.last() > index {
		panic(fmt.Sprintf("raftlog: %s: reset to %d, but the log goes to %d", l.dir.Path(), index, l.last()))
	}
	l.hs.advanceTo(Start{Index: index, Term: term})
	l.hsPending = true
	marker := &raftpb.Entry{Index: &index, Term: &term}
	if err := l.write(blockReset, []*raftpb.Entry{marker}, true); err != nil {
		return err
	}
	l.compacted.Index, l.compacted.Term = index, term
	l.span = span{base: index, baseTerm: term}
	l.segments[len(l.segments)-1].noteReset(marker)
	if err := l.Compact(index); err != nil {
		return err
	}
	// Make the removal of the old segments durable. If they reappeared, an Open that begins its
	// scan after the reset block would take them for the preceding part of the log.
	return l.dir.Sync()
}
