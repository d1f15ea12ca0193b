package wire

import (
	"hash/crc32"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// Manifest describes a checkpoint. It is the data of Raft's snapshot message. The receiver then
// fetches the checkpoint itself in parts, with CheckpointAsk.
type Manifest struct {
	Index, Term uint64   // the last applied entry
	Rows        uint64   // number of history rows
	Pages       uint32   // number of account pages
	HeadBytes   uint64   // size of the head, which is all state other than rows and pages
	HeadSum     [32]byte // SHA-256 of the head, which includes the accounts' state hash
}

// AppendTo appends the encoded manifest to b.
func (m *Manifest) AppendTo(b []byte) []byte { return AppendValues(b, m) }

// DecodeManifest reads what AppendTo wrote; ok is false if b is anything else.
func DecodeManifest(b []byte) (m Manifest, ok bool) {
	r := codec.NewReader(b)
	ReadValues(r, &m)
	return m, r.End() == nil
}

// PartKind says what a part of a checkpoint contains.
type PartKind uint8

// Kinds of parts, in the order in which they are normally fetched.
const (
	PartRows  PartKind = 1 // history rows; Position is that of the first row
	PartPages PartKind = 2 // account pages; Position is the number of the first page
	PartHead  PartKind = 3 // bytes of the head; Position is their offset
	// PartNone marks a CheckpointPart without data, which only names the checkpoint that the sender
	// can serve.
	PartNone PartKind = 4
)

// CheckpointAsk requests one part of another replica's checkpoint at Index.
type CheckpointAsk struct {
	Shard    shard.ID `wire:"1"`
	From     uint64   `wire:"2"` // the sender's Raft id
	Index    uint64   `wire:"3"`
	Kind     PartKind `wire:"4"`
	Position uint64   `wire:"5"`
	// Known is the newest entry that the sender knows to be committed. A receiver that lacks it
	// replies with a ProbeReply in which Lacks is set.
	Known ledger.EntryID `wire:"6"`
}

// CheckpointPart answers CheckpointAsk. If the requested checkpoint is no longer available,
// Manifest describes the one that is, and Kind is PartNone.
type CheckpointPart struct {
	Shard    shard.ID `wire:"1"`
	From     uint64   `wire:"2"` // the sender's Raft id
	Manifest Manifest `wire:"3"`
	Kind     PartKind `wire:"4"`
	Position uint64   `wire:"5"`
	Sum      uint32   `wire:"6"` // CRC32C of Data, computed by the replica that read it
	Data     []byte   `wire:"7"`
}

// End returns the position of the part that follows this one.
func (p *CheckpointPart) End() uint64 {
	switch p.Kind {
	case PartRows:
		return p.Position + uint64(len(p.Data)/ledger.RowSize)
	case PartPages:
		end := p.Position
		for r := codec.NewReader(p.Data); r.Len() > 0 && r.Err() == nil; end++ {
			r.Bytes(r.Uvarint())
		}
		return end
	default:
		return p.Position + uint64(len(p.Data))
	}
}

// PartChecksum returns the value of CheckpointPart.Sum for data.
func PartChecksum(data []byte) uint32 { return crc32.Checksum(data, castagnoli) }
