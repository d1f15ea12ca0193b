package raftlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/invariant"
)

const (
	doubtName                = "DOUBT"
	doubtMagic datadir.Magic = "RBANKDBT"
	doubtSize                = 3 * 8
)

// Doubt says that a start has discarded an unreadable last block. That was either a torn write, or
// a block that the server had acknowledged. The zero value means no doubt.
type Doubt struct {
	// Term is the last one in which the server can have acknowledged the block's entries.
	Term uint64
	// Segment and Offset say where the block was.
	Segment uint64
	Offset  uint64
}

// Doubt returns the doubt of this start, or of an earlier one if EndDoubt has not been called since.
func (l *Log) Doubt() Doubt { return l.doubt }

// EndDoubt durably records that the log lacks no committed entry that the server has acknowledged.
func (l *Log) EndDoubt() error {
	name := l.dir.File(doubtName)
	if err := l.dir.FS().Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove %s: %w", name, err)
	}
	l.doubt = Doubt{}
	return l.dir.Sync()
}

// recordDoubt returns the doubt of a start, and makes a new one durable. It must precede the
// repairs, which destroy the evidence.
func recordDoubt(d *datadir.Dir, s *scanner, segment uint64) (Doubt, error) {
	doubt := Doubt{Term: max(s.hs.term, s.start.Term), Segment: segment, Offset: uint64(s.end)}
	if !s.discards || doubt.Term == 0 {
		return readDoubt(d)
	}
	invariant.Sometimes("storage: discarded an unreadable last block")
	var body []byte
	for _, n := range []uint64{doubt.Term, doubt.Segment, doubt.Offset} {
		body = binary.LittleEndian.AppendUint64(body, n)
	}
	return doubt, d.Write(doubtName, doubtMagic, body)
}

func readDoubt(d *datadir.Dir) (Doubt, error) {
	body, err := d.Read(doubtName, doubtMagic)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return Doubt{}, nil
	case err != nil:
		return Doubt{}, err
	case len(body) != doubtSize:
		return Doubt{}, datadir.Damaged(d.File(doubtName), "has invalid content")
	}
	le := binary.LittleEndian
	return Doubt{Term: le.Uint64(body), Segment: le.Uint64(body[8:]), Offset: le.Uint64(body[16:])}, nil
}

// hasRemains reports whether a block was written at end, where the block numbered next is missing.
//
// A header is recognized by any two of its magic, segment number and block number. Other bytes at
// end count too, unless they can be stale. Stale bytes are followed by a header of an earlier
// segment, because every reused file once ended with a seal.
func (v *segmentView) hasRemains(end int64, segment, next uint64) (bool, error) {
	le := binary.LittleEndian
	written, reused := false, false
	for off := end; off+blockHeaderSize <= v.size; off += blockAlign {
		head, err := v.bytes(off, blockHeaderSize)
		if err != nil {
			return false, err
		}
		magic := le.Uint32(head) == blockMagic
		ours := ofSegment(head, segment)
		numbered := off == end && le.Uint64(head[16:]) == next
		if magic && ours || numbered && (magic || ours) {
			return true, nil
		}
		if off == end {
			written = slices.Max(head) != 0
		}
		reused = reused || magic && le.Uint64(head[8:]) < segment
	}
	return written && !reused, nil
}
