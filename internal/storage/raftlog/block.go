package raftlog

import (
	"encoding/binary"
	"errors"
	"fmt"

	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/codec"
)

// blockKind says why a block was written.
type blockKind uint8

const (
	// blockData carries a HardState, entries, or both.
	blockData blockKind = 1
	// blockMark proves that the blocks before it were synced; it may carry a HardState.
	blockMark blockKind = 2
	// blockSeal ends a segment: the log goes on in the next one, which is there already.
	blockSeal blockKind = 3
	// blockReset says that the log begins anew behind its one entry, of which index and term alone count:
	// a checkpoint holds what was before.
	blockReset blockKind = 4
)

const (
	blockMagic uint32 = 0x4b4c4252 // "RBLK"
	// blockHeaderSize is magic, CRC, number of the segment, number, end of the synced part, length, kind.
	blockHeaderSize = 4 + 4 + 8 + 8 + 8 + 4 + 4
	// blockAlign is the smallest unit that a disk writes. A block never shares one with another.
	blockAlign = 512
	// maxBlockBytes bounds a block's payload: far above what raft appends in one turn.
	maxBlockBytes = 256 << 20
)

// blockMeta is a block's header without its checksum.
type blockMeta struct {
	kind    blockKind
	segment uint64 // number of the one that it was written to
	number  uint64 // from 1, without gaps, over all segments
	// syncedEnd is the offset in this segment below which everything was synced when the block was
	// written; earlier segments were synced whole.
	syncedEnd int64
}

// finishBlock fills in the header of b, whose first blockHeaderSize bytes are free and whose rest is
// the payload.
func finishBlock(b []byte, seed uint32, m blockMeta) {
	le := binary.LittleEndian
	le.PutUint32(b, blockMagic)
	le.PutUint64(b[8:], m.segment)
	le.PutUint64(b[16:], m.number)
	le.PutUint64(b[24:], uint64(m.syncedEnd))
	le.PutUint32(b[32:], uint32(len(b)-blockHeaderSize))
	le.PutUint32(b[36:], uint32(m.kind))
	le.PutUint32(b[4:], datadir.Checksum(seed, b[8:]))
}

// ofSegment reports whether a block was written to the segment of that number, and not to the one that the file was before.
func ofSegment(raw []byte, segment uint64) bool {
	return binary.LittleEndian.Uint64(raw[8:]) == segment
}

// blockLength returns what the header at the start of raw says of the payload's length, if it is one of that
// segment. The checksum is not looked at.
func blockLength(raw []byte, segment uint64) (n int, ok bool) {
	le := binary.LittleEndian
	if len(raw) < blockHeaderSize || le.Uint32(raw) != blockMagic || !ofSegment(raw, segment) {
		return 0, false
	}
	return int(le.Uint32(raw[32:])), le.Uint32(raw[32:]) <= maxBlockBytes
}

// decodeBlock reads the block at the start of raw; ok is false if none of that segment is there.
// The payload is a part of raw.
// Errors: errUnknownFormat, for an intact block of a kind that this version does not know. Such a
// block must not be taken for a torn tail, which recovery would erase.
func decodeBlock(raw []byte, seed uint32, segment uint64) (m blockMeta, payload []byte, ok bool, err error) {
	le := binary.LittleEndian
	length, ok := blockLength(raw, segment)
	end := blockHeaderSize + length
	if !ok || end > len(raw) {
		return blockMeta{}, nil, false, nil
	}
	kind := le.Uint32(raw[36:])
	known := kind >= uint32(blockData) && kind <= uint32(blockReset)
	intact := datadir.Checksum(seed, raw[8:end]) == le.Uint32(raw[4:])
	if intact && !known {
		return blockMeta{}, nil, false, fmt.Errorf("%w (block kind %d)", errUnknownFormat, kind)
	}
	if !known || !intact {
		return blockMeta{}, nil, false, nil
	}
	m = blockMeta{kind: blockKind(kind), segment: segment, number: le.Uint64(raw[16:]), syncedEnd: int64(le.Uint64(raw[24:]))}
	return m, raw[blockHeaderSize:end:end], true, nil
}

// blockSpace returns the bytes of a segment that a block with that payload takes.
func blockSpace(payload int) int64 {
	n := int64(blockHeaderSize + payload)
	return (n + blockAlign - 1) / blockAlign * blockAlign
}

// hardState is raft's HardState by value. The zero value says that none was stored.
type hardState struct {
	term, vote, commit uint64
}

func hardStateOf(hs *raftpb.HardState) hardState {
	return hardState{term: hs.GetTerm(), vote: hs.GetVote(), commit: hs.GetCommit()}
}

// appendPayload appends the content of a block: an optional HardState, then consecutive entries.
func appendPayload(b []byte, hs *hardState, entries []*raftpb.Entry) []byte {
	if hs == nil {
		b = append(b, 0)
	} else {
		b = append(b, 1)
		b = binary.AppendUvarint(b, hs.term)
		b = binary.AppendUvarint(b, hs.vote)
		b = binary.AppendUvarint(b, hs.commit)
	}
	b = binary.AppendUvarint(b, uint64(len(entries)))
	if len(entries) == 0 {
		return b
	}
	b = binary.AppendUvarint(b, entries[0].GetIndex())
	for _, e := range entries {
		b = binary.AppendUvarint(b, e.GetTerm())
		b = append(b, byte(e.GetType()))
		b = binary.AppendUvarint(b, uint64(len(e.GetData())))
		b = append(b, e.GetData()...)
	}
	return b
}

// errUnknownFormat says that an intact block has a kind or flags that this version does not know.
var errUnknownFormat = errors.New("a format that this program does not support")

// formatError reports an errUnknownFormat of the block at an offset of a segment. Kinds and flags
// are only ever added, so a newer version wrote the block.
func formatError(name string, off int64, err error) error {
	return datadir.Explain(datadir.ErrNewerFormat, "cannot read %s: the block at offset %d has %v: it was written by a newer version. "+
		"Keep the data as it is, and start the newer raftbank", name, off, err)
}

// errPayload says that a payload is not one; its block's checksum was right, so the writer was wrong.
var errPayload = errors.New("content cannot be decoded")

// decodePayload reads what appendPayload wrote. The entries' data is a part of p.
func decodePayload(p []byte) (hs *hardState, entries []*raftpb.Entry, err error) {
	r := codec.NewReader(p)
	switch flags := r.Byte(); flags {
	case 0:
	case 1:
		hs = &hardState{term: r.Uvarint(), vote: r.Uvarint(), commit: r.Uvarint()}
	default:
		return nil, nil, fmt.Errorf("%w (payload flags %#x)", errUnknownFormat, flags)
	}
	count := r.Uvarint()
	// An entry takes at least three bytes, so a count above that is no reason to allocate.
	if r.Err() != nil || count > uint64(r.Len()) {
		return nil, nil, fmt.Errorf("%w: too short for its %d entries", errPayload, count)
	}
	if count > 0 {
		first := r.Uvarint()
		entries = make([]*raftpb.Entry, count)
		for i := range entries {
			entries[i] = decodeEntry(r, first+uint64(i))
		}
	}
	if r.End() != nil {
		return nil, nil, fmt.Errorf("%w: wrong length", errPayload)
	}
	return hs, entries, nil
}

// entrySlab holds an entry with what its pointers point to, in one allocation.
type entrySlab struct {
	entry       raftpb.Entry
	term, index uint64
	typ         raftpb.EntryType
}

func decodeEntry(r *codec.Reader, index uint64) *raftpb.Entry {
	s := &entrySlab{index: index}
	s.term = r.Uvarint()
	s.typ = raftpb.EntryType(r.Byte())
	s.entry.Term, s.entry.Index = &s.term, &s.index
	if s.typ != raftpb.EntryType_EntryNormal {
		// raft leaves the type of a normal entry unset; so does the entry that comes back.
		s.entry.Type = &s.typ
	}
	if n := r.Uvarint(); n > 0 {
		s.entry.Data = r.Bytes(n)
	}
	return &s.entry
}
