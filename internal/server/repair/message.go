package repair

import (
	"encoding/binary"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/storage/store"
	"raftbank/internal/support/codec"
)

// Kinds of messages. The numbers are wire format.
const (
	kindRequest = 1
	kindAnswer  = 2
)

// message requests some rows, or answers such a request.
type message struct {
	kind     byte
	shard    shard.ID
	founders []uint64
	wanted   store.RowRange
	copy     store.Copy // of an answer; it has no rows if the sender has none of the wanted ones
}

// encode writes these fields in little-endian order, with sizes in bytes: kind (1), shard (4),
// number of founders (4), founders (8 each), wanted.First, wanted.End, Copy.First and Copy.Applied
// (8 each), the rows, and a CRC32C of all this (4).
func (m *message) encode() *wire.Repair {
	le := binary.LittleEndian
	b := le.AppendUint32([]byte{m.kind}, uint32(m.shard))
	b = le.AppendUint32(b, uint32(len(m.founders)))
	for _, id := range m.founders {
		b = le.AppendUint64(b, id)
	}
	for _, n := range []uint64{m.wanted.First, m.wanted.End, m.copy.First, m.copy.Applied} {
		b = le.AppendUint64(b, n)
	}
	b = append(b, m.copy.Rows...)
	return &wire.Repair{Body: le.AppendUint32(b, wire.PartChecksum(b))}
}

// decode reads the body that encode wrote. ok is false for anything else.
func decode(body []byte) (m message, ok bool) {
	end := len(body) - 4
	if end < 0 || wire.PartChecksum(body[:end]) != binary.LittleEndian.Uint32(body[end:]) {
		return m, false
	}
	r := codec.NewReader(body[:end])
	m.kind = r.Byte()
	m.shard = shard.ID(r.Uint32())
	for range r.Count(8) {
		m.founders = append(m.founders, r.Uint64())
	}
	m.wanted = store.RowRange{First: r.Uint64(), End: r.Uint64()}
	m.copy = store.Copy{First: r.Uint64(), Applied: r.Uint64(), Rows: r.Rest()}
	return m, r.End() == nil && m.wanted.First < m.wanted.End
}
