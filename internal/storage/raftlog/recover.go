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

// segmentImage is a segment as recovery sees it.
type segmentImage struct {
	name   string
	number uint64
	open   func() (*segmentView, error)
}

// repair is what must be written, and synced in any case, before the recovered log may be relied on.
type repair struct {
	image  int // index of the segment
	offset int64
	data   []byte
	zeros  int64 // behind the data
}

// scanner reads blocks in order. It keeps what the log holds up to the last block.
type scanner struct {
	seed     uint32
	next     uint64 // number of the block that must come
	lastKind blockKind
	hs       hardState
	span
	segments []segmentContent // of the images read
	repairs  []repair
	// start is from where the log must be complete; joined says that an entry was read.
	start  Start
	joined bool
	reset  bool // a block let the log begin anew behind base

	ended    bool // a position without the next block was found
	discards bool // an unreadable block is there
	endImage int
	endName  string
	end      int64 // offset of that position
	capacity int64 // of that segment
	spare    int64 // capacity of the segment after it, 0 if there is none
}

// scanLog reads a log from the segment on that a checkpoint names. The zero value of start with segment 1 says that the log begins with
// entry 1. It writes nothing: the result says what to repair.
// Errors: datadir.ErrDamaged, datadir.ErrNewerFormat, and those of reading.
func scanLog(images []segmentImage, seed uint32, start Start) (*scanner, error) {
	s := newScanner(seed, start)
	for i, img := range images {
		if want := start.Segment + uint64(i); img.number != want {
			return nil, datadir.Damaged(datadir.Segments.Name(want), "is missing, although %s exists", img.name)
		}
		if err := s.image(i, img); err != nil {
			return nil, err
		}
	}
	if !s.ended {
		last := images[len(images)-1]
		return nil, datadir.Damaged(datadir.Segments.Name(last.number+1), "is missing, although %s shows that the log continues there", last.name)
	}
	if s.joined && s.base > start.Index {
		return nil, datadir.Damaged(images[0].name, "begins with entry %d, but the checkpoint ends with entry %d", s.base+1, start.Index)
	}
	return s, nil
}

func newScanner(seed uint32, start Start) *scanner {
	return &scanner{seed: seed, next: 1, start: start, joined: start.Index == 0}
}

// image reads one segment.
func (s *scanner) image(i int, img segmentImage) error {
	v, err := img.open()
	if err != nil {
		return err
	}
	if s.ended {
		err = s.afterEnd(i, img, v)
	} else {
		err = s.segment(i, img, v)
	}
	return errors.Join(err, v.Close())
}

// last returns the index of the last entry; before the first was read, the largest there is.
func (s *scanner) last() uint64 {
	if !s.joined {
		return math.MaxUint64 - 1
	}
	return s.span.last()
}

// conflicts reports whether the log holds another entry than the checkpoint's at its index. The checkpoint came from
// another replica then, and what the log holds from there on was never committed.
func (s *scanner) conflicts() bool {
	return s.holds(s.start.Index) && s.entries[s.start.Index-s.base-1].GetTerm() != s.start.Term
}

// segment reads the blocks of one segment, up to its seal or to the end of the log.
func (s *scanner) segment(image int, img segmentImage, v *segmentView) error {
	off, proven := int64(segmentHeaderSize), int64(segmentHeaderSize)
	s.segments = append(s.segments, segmentContent{number: img.number, known: true})
	for off < v.size {
		m, payload, ok, err := v.block(off, s.seed, img.number)
		if err != nil {
			return err
		}
		if ok && image == 0 && off == segmentHeaderSize && s.start.Index > 0 {
			s.next = m.number // earlier segments may be gone
		}
		if !ok || m.number != s.next {
			break
		}
		space := blockSpace(len(payload))
		if err := s.apply(img.name, off, m, payload); err != nil {
			return err
		}
		if off == segmentHeaderSize {
			// A block here proves that the segment before it was synced to its end.
			s.repairs = nil
		}
		off, proven = off+space, m.syncedEnd
		if m.kind == blockSeal {
			return s.addRepair(image, v, proven, off, 0)
		}
	}
	s.ended, s.endImage, s.endName, s.end, s.capacity = true, image, img.name, off, v.size
	if err := s.judgeTail(img, v); err != nil {
		return err
	}
	return s.addRepair(image, v, proven, off, v.size-off)
}

// apply takes in one block.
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
		err = checkStep(s.hs, s.last(), state, entries)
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
	if !s.joined {
		s.joined, s.span = true, span{base: entries[0].GetIndex() - 1}
	}
	s.put(entries)
	return nil
}

// resetTo takes in a block that lets the log begin anew.
func (s *scanner) resetTo(entries []*raftpb.Entry) error {
	if len(entries) != 1 || entries[0].GetIndex() == 0 {
		return fmt.Errorf("%w: a reset block must contain exactly one valid entry, and this one has %d", errPayload, len(entries))
	}
	s.span = span{base: entries[0].GetIndex(), baseTerm: entries[0].GetTerm()}
	s.joined, s.reset = true, true
	s.segments[len(s.segments)-1].noteReset(entries[0])
	return nil
}

// judgeTail looks for blocks behind the position where the log seems to end. One that proves that the
// position was synced, or that bears the number missing there, makes it damage; others are the
// remains of writes that no sync confirmed.
func (s *scanner) judgeTail(img segmentImage, v *segmentView) (err error) {
	for off := s.end; off < v.size; off += blockAlign {
		m, _, ok, err := v.block(off, s.seed, img.number)
		if err != nil {
			return err
		}
		if !ok || m.number < s.next {
			continue
		}
		if m.number == s.next || m.syncedEnd > s.end {
			return s.damage(img.name, m.number, off)
		}
	}
	s.discards, err = v.hasRemains(s.end, img.number, s.next)
	return err
}

// afterEnd checks a segment behind the end of the log: one may be prepared, and it must be empty.
func (s *scanner) afterEnd(image int, img segmentImage, v *segmentView) error {
	for off := int64(segmentHeaderSize); off < v.size; off += blockAlign {
		m, _, ok, err := v.block(off, s.seed, img.number)
		if err != nil {
			return err
		}
		if ok {
			return s.damage(img.name, m.number, off)
		}
	}
	if image > s.endImage+1 {
		return datadir.Damaged(img.name, "comes after the end of the log, which is in %s", s.endName)
	}
	s.spare = v.size
	return nil
}

func (s *scanner) damage(name string, number uint64, off int64) error {
	invariant.Sometimes("storage: refused a damaged log")
	return datadir.DamagedAt(
		"raft log is damaged: %s: block %d at offset %d is missing or unreadable, but block %d at offset %d of %s shows that it was written",
		s.endName, s.next, s.end, number, off, name)
}

// addRepair notes that the bytes from proven to end were not yet shown to be synced, and that nothing may remain in as many bytes behind
// them: a torn block could come back.
//
// They are written again and not only synced: after a failed fsync the kernel may hold pages that
// read well, count as clean, and never reached the disk.
func (s *scanner) addRepair(image int, v *segmentView, proven, end, zeros int64) error {
	data, err := v.bytes(proven, end-proven)
	if err != nil {
		return err
	}
	invariant.Sometimes("storage: repaired the tail of a log")
	s.repairs = append(s.repairs, repair{image: image, offset: proven, data: bytes.Clone(data), zeros: zeros})
	return nil
}

// checkStep says whether a HardState and entries may follow a log of last entries under prev. Raft
// never moves term or commit back, never replaces a committed entry, and leaves no gap.
func checkStep(prev hardState, last uint64, state hardState, entries []*raftpb.Entry) error {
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
