package raftlog

import (
	"bytes"
	"errors"
	"fmt"
	"math"

	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/invariant"
)

// segmentSource names a segment for the scanner, and opens it on demand.
type segmentSource struct {
	name   string
	number uint64
	open   func() (*segmentView, error)
}

// A repair is a write that Open must make before the recovered log can be relied on. It rewrites
// the blocks that are not proven to be synced, and zeroes the tail. The segment is synced even if
// there is nothing to write.
type repair struct {
	segmentPos int // position of the segment among those scanned
	offset     int64
	data       []byte
	zeros      int64 // number of zero bytes to write after data
}

// scanner replays blocks in order. It accumulates the HardState and the entries, and records where
// the log ends.
type scanner struct {
	seed     uint32 // checksum seed of the directory
	next     uint64 // number that the next block must have
	lastKind blockKind
	hs       hardState
	span
	segments []segmentInfo // one for each segment whose blocks were read
	repairs  []repair
	// start is the checkpoint after which the log must be complete.
	start Start
	// anchored is true once span.base is known. Without a checkpoint the log must begin with entry
	// 1, so it is true from the outset. Otherwise the first entry or reset block sets it.
	anchored bool
	// reset is true if a reset block was read.
	reset bool

	// ended is set at the first offset that does not hold the next block, which is the end of the
	// log. The fields below it are valid only then.
	ended         bool
	tornBlock     bool   // the remains of an unreadable block follow the end
	endSegmentPos int    // position of the end's segment among those scanned
	endName       string // file name of that segment
	end           int64  // offset of the end in that segment
	capacity      int64  // size of that segment
	spare         int64  // size of the empty segment after it, or 0 if there is none
}

// scanLog reads the given segments, which must be consecutive and begin with start.Segment. If
// start.Index is 0, the log must begin with entry 1. scanLog writes nothing: the result lists the
// repairs that are needed.
//
// Errors: datadir.ErrDamaged, datadir.ErrNewerFormat, and I/O errors.
func scanLog(sources []segmentSource, seed uint32, start Start) (*scanner, error) {
	s := newScanner(seed, start)
	for i, src := range sources {
		if want := start.Segment + uint64(i); src.number != want {
			return nil, datadir.Damaged(datadir.Segments.Name(want), "is missing, although %s exists", src.name)
		}
		if err := s.scanSegment(i, src); err != nil {
			return nil, err
		}
	}
	if !s.ended {
		last := sources[len(sources)-1]
		return nil, datadir.Damaged(datadir.Segments.Name(last.number+1), "is missing, although %s shows that the log continues there", last.name)
	}
	if s.anchored && s.base > start.Index {
		return nil, datadir.Damaged(sources[0].name, "begins with entry %d, but the checkpoint ends with entry %d", s.base+1, start.Index)
	}
	return s, nil
}

func newScanner(seed uint32, start Start) *scanner {
	return &scanner{seed: seed, next: 1, start: start, anchored: start.Index == 0}
}

// scanSegment opens and reads one segment, which is the i-th of the scan.
func (s *scanner) scanSegment(i int, src segmentSource) error {
	v, err := src.open()
	if err != nil {
		return err
	}
	if s.ended {
		err = s.checkSpare(i, src, v)
	} else {
		err = s.readBlocks(i, src, v)
	}
	return errors.Join(err, v.Close())
}

// last returns the index of the last entry. Until the scanner is anchored it returns a huge index,
// so that checkAppend accepts a first entry at any index.
func (s *scanner) last() uint64 {
	if !s.anchored {
		return math.MaxUint64 - 1
	}
	return s.span.last()
}

// conflicts reports whether the log's entry at the checkpoint's index has a different term than the
// checkpoint. If so, the checkpoint came from another replica, and the log's entries from that
// index on were never committed.
func (s *scanner) conflicts() bool {
	return s.holds(s.start.Index) && s.entries[s.start.Index-s.base-1].GetTerm() != s.start.Term
}

// readBlocks replays the blocks of one segment, up to its seal or to the end of the log.
func (s *scanner) readBlocks(segmentPos int, src segmentSource, v *segmentView) error {
	// proven is the offset up to which the blocks read so far show that the segment was synced.
	off, proven := int64(segmentHeaderSize), int64(segmentHeaderSize)
	s.segments = append(s.segments, segmentInfo{number: src.number, known: true})
	for off < v.size {
		m, payload, ok, err := v.block(off, s.seed, src.number)
		if err != nil {
			return err
		}
		if ok && segmentPos == 0 && off == segmentHeaderSize && s.start.Index > 0 {
			s.next = m.number // earlier segments may be gone
		}
		if !ok || m.number != s.next {
			break
		}
		space := blockSpace(len(payload))
		if err := s.apply(src.name, off, m, payload); err != nil {
			return err
		}
		if off == segmentHeaderSize {
			// A block in this segment proves that the previous segment was synced to its end, so
			// that one needs no repair.
			s.repairs = nil
		}
		off, proven = off+space, m.syncedEnd
		if m.kind == blockSeal {
			return s.addRepair(segmentPos, v, proven, off, 0)
		}
	}
	s.ended = true
	s.endSegmentPos = segmentPos
	s.endName = src.name
	s.end = off
	s.capacity = v.size
	if err := s.checkTail(src, v); err != nil {
		return err
	}
	return s.addRepair(segmentPos, v, proven, off, v.size-off)
}

// apply validates one block, and applies its HardState and entries to the scanner's state.
func (s *scanner) apply(name string, off int64, m blockMeta, payload []byte) error {
	hs, entries, err := decodePayload(bytes.Clone(payload))
	state := s.hs
	if hs != nil {
		state = *hs
	}
	switch {
	case errors.Is(err, errUnknownFormat):
		return formatError(name, off, err)
	case err != nil:
	case hs == nil && off == segmentHeaderSize && s.start.Segment > 1 && len(s.segments) == 1:
		err = fmt.Errorf("%w: the first block of a segment must contain the HardState", errPayload)
	case m.syncedEnd < segmentHeaderSize || m.syncedEnd > off:
		err = fmt.Errorf("%w: invalid synced offset %d", errPayload, m.syncedEnd)
	case m.kind == blockReset:
		err = s.resetTo(entries)
		entries = nil
	}
	if err == nil {
		err = checkAppend(s.hs, s.last(), state, entries)
	}
	if err != nil {
		return datadir.DamagedAt("raft log is damaged: %s: block %d at offset %d: %v", name, m.number, off, err)
	}
	s.hs, s.lastKind = state, m.kind
	s.next++
	if len(entries) == 0 {
		return nil
	}
	s.segments[len(s.segments)-1].note(entries[0])
	if !s.anchored {
		s.anchored, s.span = true, span{base: entries[0].GetIndex() - 1}
	}
	s.put(entries)
	return nil
}

// resetTo applies a reset block, which discards all entries read so far.
func (s *scanner) resetTo(entries []*raftpb.Entry) error {
	if len(entries) != 1 || entries[0].GetIndex() == 0 {
		return fmt.Errorf("%w: a reset block must contain exactly one valid entry, and this one has %d", errPayload, len(entries))
	}
	s.span = span{base: entries[0].GetIndex(), baseTerm: entries[0].GetTerm()}
	s.anchored, s.reset = true, true
	s.segments[len(s.segments)-1].noteReset(entries[0])
	return nil
}

// checkTail searches the rest of the segment for intact blocks after the apparent end of the log.
// The log is damaged if such a block records that the end offset was synced, or has the number that
// was expected there. Any other block is left over from a write whose sync never completed.
func (s *scanner) checkTail(src segmentSource, v *segmentView) (err error) {
	for off := s.end; off < v.size; off += blockAlign {
		m, _, ok, err := v.block(off, s.seed, src.number)
		if err != nil {
			return err
		}
		if !ok || m.number < s.next {
			continue
		}
		if m.number == s.next || m.syncedEnd > s.end {
			return s.damage(src.name, m.number, off)
		}
	}
	s.tornBlock, err = v.hasRemains(s.end, src.number, s.next)
	return err
}

// checkSpare checks a segment after the one in which the log ends. There may be one such segment,
// prepared in advance, and it must not contain any block.
func (s *scanner) checkSpare(segmentPos int, src segmentSource, v *segmentView) error {
	for off := int64(segmentHeaderSize); off < v.size; off += blockAlign {
		m, _, ok, err := v.block(off, s.seed, src.number)
		if err != nil {
			return err
		}
		if ok {
			return s.damage(src.name, m.number, off)
		}
	}
	if segmentPos > s.endSegmentPos+1 {
		return datadir.Damaged(src.name, "comes after the end of the log, which is in %s", s.endName)
	}
	s.spare = v.size
	return nil
}

// damage returns the error for a block that is missing at the end offset, although the block with
// the given number, at offset off of file name, proves that it was written.
func (s *scanner) damage(name string, number uint64, off int64) error {
	invariant.Sometimes("storage: refused a damaged log")
	return datadir.DamagedAt(
		"raft log is damaged: %s: block %d at offset %d is missing or unreadable, but block %d at offset %d of %s shows that it was written",
		s.endName, s.next, s.end, number, off, name)
}

// addRepair schedules a rewrite of the bytes in [proven, end), which are not known to be synced.
// The repair also clears the bytes in [end, end+zeros), so that no part of a torn write can be
// taken for a valid block later.
//
// A sync alone would not suffice. After a failed fsync, the kernel may keep pages that are readable
// and marked clean, but never reached the disk.
func (s *scanner) addRepair(segmentPos int, v *segmentView, proven, end, zeros int64) error {
	data, err := v.bytes(proven, end-proven)
	if err != nil {
		return err
	}
	invariant.Sometimes("storage: repaired the tail of a log")
	s.repairs = append(s.repairs, repair{segmentPos: segmentPos, offset: proven, data: bytes.Clone(data), zeros: zeros})
	return nil
}

// checkAppend returns an error unless state and entries may be appended to a log whose HardState is
// prev and whose last index is last. Raft never decreases the term or the commit index, never
// replaces a committed entry, and leaves no gaps.
func checkAppend(prev hardState, last uint64, state hardState, entries []*raftpb.Entry) error {
	if len(entries) > 0 {
		first := entries[0].GetIndex()
		if first == 0 || first > last+1 {
			return fmt.Errorf("entry %d does not follow entry %d", first, last)
		}
		if first <= prev.commit {
			return fmt.Errorf("entry %d would replace one at or below the commit index %d", first, prev.commit)
		}
		for i, e := range entries {
			if e.GetIndex() != first+uint64(i) {
				return fmt.Errorf("found entry %d where entry %d was expected", e.GetIndex(), first+uint64(i))
			}
		}
		last = first + uint64(len(entries)) - 1
	}
	if state.term < prev.term || state.commit < prev.commit {
		return fmt.Errorf("term or commit index went backwards: term %d, commit %d after term %d, commit %d", state.term, state.commit, prev.term, prev.commit)
	}
	if state.commit > last {
		return fmt.Errorf("commit index %d is beyond the last entry %d", state.commit, last)
	}
	return nil
}
