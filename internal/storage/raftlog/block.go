package raftlog

import (
	"encoding/binary"
	"errors"
	"fmt"

	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/codec"
)

// blockKind is the type of a block. Its values are stored on disk.
type blockKind uint8

const (
	// blockData carries a HardState, entries, or both.
	blockData blockKind = 1
	// blockMark proves, through the syncedEnd in its header, that the blocks before it were synced.
	// It may carry a HardState.
	blockMark blockKind = 2
	// blockSeal ends a segment. The log continues in the next segment, which already exists.
	blockSeal blockKind = 3
	// blockReset discards all earlier entries, because a checkpoint has replaced them. Its single
	// entry has no data, and gives the index and term of the checkpoint's last entry.
	blockReset blockKind = 4
)

const (
	blockMagic uint32 = 0x4b4c4252 // "RBLK"
	// blockHeaderSize covers magic, CRC, segment number, block number, synced offset, payload
	// length and kind.
	blockHeaderSize = 4 + 4 + 8 + 8 + 8 + 4 + 4
	// blockAlign is the sector size, the smallest unit that a disk writes. Two blocks never share a
	// sector.
	blockAlign = 512
	// maxBlockBytes limits a block's payload. It is far more than Raft appends in one turn.
	maxBlockBytes = 256 << 20
)

// blockMeta holds the header fields that describe a block's kind and position.
type blockMeta struct {
	kind    blockKind
	segment uint64 // number of the segment to which the block was written
	number  uint64 // from 1, without gaps across all segments
	// syncedEnd is the offset up to which this segment was synced when the block was written. All
	// earlier segments were completely synced.
	syncedEnd int64
}

// finishBlock writes the header, with its checksum, into the first blockHeaderSize bytes of b. The
// rest of b is the payload.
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

// ofSegment reports whether the header at the start of raw names the given segment. A recycled file
// still contains blocks that name an earlier one.
func ofSegment(raw []byte, segment uint64) bool {
	return binary.LittleEndian.Uint64(raw[8:]) == segment
}

// blockLength returns the payload length from the header at the start of raw. ok is false unless
// that is a plausible header of the given segment. It does not verify the checksum.
func blockLength(raw []byte, segment uint64) (n int, ok bool) {
	le := binary.LittleEndian
	if len(raw) < blockHeaderSize || le.Uint32(raw) != blockMagic || !ofSegment(raw, segment) {
		return 0, false
	}
	return int(le.Uint32(raw[32:])), le.Uint32(raw[32:]) <= maxBlockBytes
}

// decodeBlock decodes the block at the start of raw. ok is false if there is no intact block of the
// given segment. The payload aliases raw.
//
// It returns errUnknownFormat for an intact block of a kind that this version does not know. Such a
// block must not be mistaken for a torn tail, which recovery would erase.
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

// blockSpace returns how many bytes a block with a payload of the given length occupies in a
// segment, including header and padding.
func blockSpace(payload int) int64 {
	n := int64(blockHeaderSize + payload)
	return (n + blockAlign - 1) / blockAlign * blockAlign
}

// hardState is raftpb.HardState as a comparable value. The zero value means that none has been
// stored.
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

// errUnknownFormat means that an intact block has a kind or flags that this version does not know.
var errUnknownFormat = errors.New("a format that this program does not support")

// formatError turns an errUnknownFormat into a datadir.ErrNewerFormat that names the segment and
// offset. Kinds and flags are only ever added, so a newer version must have written the block.
func formatError(name string, off int64, err error) error {
	return datadir.Explain(datadir.ErrNewerFormat, "cannot read %s: the block at offset %d has %v: it was written by a newer version. "+
		"Keep the data as it is, and start the newer raftbank", name, off, err)
}

// errPayload means that a payload is malformed although its checksum is correct, which points to a
// bug in the writer.
var errPayload = errors.New("content cannot be decoded")

// decodePayload is the inverse of appendPayload. The entries' data aliases p.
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
	// Reject an impossible count before allocating for it. Every entry takes at least three bytes.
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

// entrySlab holds an entry together with the values that its pointer fields refer to, so that
// decoding an entry takes one allocation.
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
		// Raft leaves the type of a normal entry unset, and the decoded entry must equal the
		// original.
		s.entry.Type = &s.typ
	}
	if n := r.Uvarint(); n > 0 {
		s.entry.Data = r.Bytes(n)
	}
	return &s.entry
}
