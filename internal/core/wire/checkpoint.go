package wire

import (
	"hash/crc32"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// Manifest says what a checkpoint consists of. It is the data of raft's snapshot message; the checkpoint itself
// is fetched with CheckpointAsk.
type Manifest struct {
	Index, Term uint64   // of the last applied entry
	Rows        uint64   // of history
	Pages       uint32   // of accounts
	HeadBytes   uint64   // of what the checkpoint holds beside rows and pages
	HeadSum     [32]byte // SHA-256 of the head, in which the accounts' state hash stands
}

// AppendTo appends the encoded manifest to b.
func (m *Manifest) AppendTo(b []byte) []byte { return appendFields(b, m) }

// DecodeManifest reads what AppendTo wrote; ok is false if b is anything else.
func DecodeManifest(b []byte) (m Manifest, ok bool) {
	r := newReader(b)
	r.fields(&m)
	return m, r.End() == nil
}

// PartKind says what a part of a checkpoint holds.
type PartKind uint8

// Kinds of parts, in the order in which they are fetched.
const (
	PartRows  PartKind = 1 // of history: Position is that of the first
	PartPages PartKind = 2 // of accounts: Position is the number of the first
	PartHead  PartKind = 3 // of the head: Position is a byte
	// PartNone is asked for to learn of which checkpoint parts can be had.
	PartNone PartKind = 4
)

// CheckpointAsk asks another replica of the shard for a part of its checkpoint at an index.
type CheckpointAsk struct {
	Shard    shard.ID
	From     uint64 // raft id of the asker
	Index    uint64
	Kind     PartKind
	Position uint64
	// Known is the newest entry that the asker knows as committed. A source that lacks it answers with a ProbeReply that says so.
	Known ledger.EntryID
}

// CheckpointPart answers CheckpointAsk. If the asked checkpoint cannot be had any more, Manifest is that of another, and
// there is no data.
type CheckpointPart struct {
	Shard    shard.ID
	From     uint64 // raft id of the sender
	Manifest Manifest
	Kind     PartKind
	Position uint64
	Sum      uint32 // CRC32C of Data, made where it was read
	Data     []byte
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

// SumPart returns the checksum that a part's data travels with.
func SumPart(data []byte) uint32 { return crc32.Checksum(data, castagnoli) }
