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

// A Doubt records that Open discarded an unreadable last block. Open cannot tell whether the block
// was a torn write, which is harmless, or was written completely and damaged later. If it was
// complete, the server may have acknowledged entries that it no longer has, and its vote could
// elect a leader that lacks them. It must therefore restrict its part in elections until it has
// caught up (see docs/internals/protocol/last-block.md).
//
// The zero value means no doubt. A Doubt is unrelated to the in-doubt transactions of two-phase
// commit.
type Doubt struct {
	// Term is the latest term in which the server can have acknowledged the block's entries.
	Term uint64
	// Segment and Offset say where the block was.
	Segment uint64
	Offset  uint64
}

// Doubt returns the unresolved doubt, if any. A doubt survives restarts until EndDoubt is called.
func (l *Log) Doubt() Doubt { return l.doubt }

// EndDoubt durably clears the doubt. The caller must have established that the log contains every
// committed entry that the server has acknowledged.
func (l *Log) EndDoubt() error {
	name := l.dir.File(doubtName)
	if err := l.dir.FS().Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove %s: %w", name, err)
	}
	l.doubt = Doubt{}
	return l.dir.Sync()
}

// recordDoubt durably records and returns a new doubt if the scan found the remains of a block.
// Otherwise it returns the doubt that an earlier Open recorded, if any. It must run before the
// repairs, which zero the remains.
func recordDoubt(d *datadir.Dir, s *scanner, segment uint64) (Doubt, error) {
	doubt := Doubt{Term: max(s.hs.term, s.start.Term), Segment: segment, Offset: uint64(s.end)}
	// In term 0 the server cannot have acknowledged anything.
	if !s.tornBlock || doubt.Term == 0 {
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

// hasRemains reports whether the segment has traces of a block at or after end, the offset at which
// block number next was expected.
//
// A damaged header at end is recognized if any two of its magic, segment number and block number
// match. After end, the magic and the segment number must both match. Other non-zero bytes at end
// also count, unless they may be stale data in a recycled file. Stale data is always followed by a
// header of an earlier segment, because every recycled file once ended with a seal.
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
