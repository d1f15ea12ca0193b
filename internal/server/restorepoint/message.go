package restorepoint

import (
	"encoding/binary"

	"raftbank/internal/core/wire"
	"raftbank/internal/support/codec"
)

// Claim is what a server says about its own data.
type Claim struct {
	Point Point
	// Founders are the raft ids that founded the server's cluster. A restore derives them from its
	// flags, so they differ between servers of a cluster that were restored with different flags.
	Founders []uint64
	// Confirmed says that the server has completed its comparison, or never needed one.
	Confirmed bool
}

// message has the sender's claim. A request also asks for the receiver's.
type message struct {
	Claim
	request bool
}

// encode writes these fields in little-endian order, with sizes in bytes: request (1), Confirmed
// (1), the id of the bank that was backed up (16), number of clusters (4), their row counts (8
// each), number of founders (4), founders (8 each), and the backup's name.
func (m message) encode() *wire.RestorePoint {
	b := appendBool(nil, m.request)
	b = appendBool(b, m.Confirmed)
	b = append(b, m.Point.Bank[:]...)
	b = appendNumbers(b, m.Point.Rows)
	b = appendNumbers(b, m.Founders)
	b = append(b, m.Point.Name...)
	return &wire.RestorePoint{Body: b}
}

// decode reads the body that encode wrote. ok is false for anything else.
func decode(body []byte) (m message, ok bool) {
	r := codec.NewReader(body)
	m.request = r.Bool()
	m.Confirmed = r.Bool()
	r.Fill(m.Point.Bank[:])
	m.Point.Rows = readNumbers(r)
	m.Founders = readNumbers(r)
	m.Point.Name = string(r.Rest())
	return m, r.End() == nil
}

func appendBool(b []byte, v bool) []byte {
	if v {
		return append(b, 1)
	}
	return append(b, 0)
}

func appendNumbers(b []byte, numbers []uint64) []byte {
	b = binary.LittleEndian.AppendUint32(b, uint32(len(numbers)))
	for _, n := range numbers {
		b = binary.LittleEndian.AppendUint64(b, n)
	}
	return b
}

func readNumbers(r *codec.Reader) (numbers []uint64) {
	for range r.Count(8) {
		numbers = append(numbers, r.Uint64())
	}
	return numbers
}
