package ledger

import (
	"encoding/binary"

	"raftbank/internal/core/shard"
)

// This file serves readers that go through the whole history, for which Row.Decode is too slow.

// RowHead is what the rows of one operation have in common.
type RowHead struct {
	Kind   RowKind
	State  TransferState
	Reason Reason
	DateNs int64  // see Row.DateNs
	Prev   uint64 // as in the first Row

	ActorLink ActorLink
}

// SkimOperation appends the records of the first operation in rows to op, one for each of its rows,
// and fills in head. Unlike Row.Decode it checks nothing, so the rows must come from a History.
func SkimOperation(op Operation, rows []byte, head *RowHead) Operation {
	le, first := binary.LittleEndian, (*[RowSize]byte)(rows)
	head.Kind = RowKind(first[96])
	head.State = TransferState(first[97])
	head.Reason = Reason(first[98])
	head.DateNs = int64(le.Uint64(first[80:]))
	head.Prev = le.Uint64(first[116:]) & prevMask
	head.ActorLink = ActorLink(le.Uint16(first[122:]))
	for {
		op = append(op, Record(rows))
		if rows[99]&rowDated != 0 {
			head.DateNs = int64(le.Uint32(rows[44:]))<<32 | int64(le.Uint32(rows[124:]))
			le.PutUint32(op[len(op)-1][44:], 0)
		}
		if rows = rows[RowSize:]; len(rows) == 0 || rows[99]&rowContinuation == 0 {
			return op
		}
	}
}

// Amount returns the amount that a part moves.
func (r *Record) Amount() Amount { return r.amount() }

// Currency returns the currency of a part.
func (r *Record) Currency() shard.Currency { return r.currency() }

// Raw appends n encoded rows from a position on. They must all be below Len.
func (a *Archive) Raw(b []byte, position uint64, n int) []byte {
	for end := position + uint64(n); position < end; {
		before := len(b)
		b = a.rows.history.Raw(b, position, int(end-position))
		position += uint64((len(b) - before) / RowSize)
	}
	return b
}

// Has reports whether a customer's account belongs to this shard now.
func (a *Archive) Has(account shard.Account) bool {
	home, _ := a.rows.placement.table.Shard(account)
	return home == a.rows.shard
}
