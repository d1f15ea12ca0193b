package ledger

import (
	"encoding/binary"
	"errors"

	"raftbank/internal/support/invariant"
)

// RowSize is the size in bytes of an encoded row, on disk and in backups.
const RowSize = 128

// Flag bits of a row.
const (
	rowWildcard      = 1 << iota
	rowOfDebit       // the refusal is about the operation's debit account
	rowOfCredit      // the refusal is about its credit account
	rowContinuation  // Row.Continuation
	rowTimed         // Row.Timed
	rowDated         // the row has a commit time
	rowTextElsewhere // Row.TextElsewhere
	rowRefundKey     // Row.RefundKey
	rowCheckSize     = 4
)

// prevMask selects the 6 bytes of Row.Prev, which allow for 32 PiB of rows.
const prevMask = 1<<48 - 1

// errRow means that the bytes are not a valid row. Their block has passed its checksum, so the
// writer was at fault.
var errRow = errors.New("row cannot be decoded")

// refused reports whether a row records a refusal. Such a row changed no account, so it stores
// Available in place of PrevOf.
func refused(r *Row) bool {
	return r.State == Aborted && (r.Kind == RowIntra || r.Kind == RowPrepare)
}

// hasDigest reports whether the row has a Digest, which is then that of its only record: the leader
// rejects a request with any other. Decode can therefore recompute it, and only 4 bytes are stored,
// as a check. The digest of an operation with several records is not stored.
func hasDigest(r *Row) bool {
	return (r.Kind == RowPrepare || r.Kind == RowCommit || r.Kind == RowAbort) && !r.Continuation && !r.Record.Linked()
}

// Encode writes a row into b, which must have RowSize bytes. Position is not encoded, because it
// follows from where the row is stored. The layout is little endian:
//
//	offset  size
//	     0    64  record; in a tombstone, id 16 and digest 32
//	    64    24  index 8, term 8, time 8
//	    88     8  item 4, epoch 4
//	    96     4  kind, state, reason, flags
//	   100    16  Available in a refusal, otherwise PrevOf
//	   116     6  Prev
//	   122     2  ActorLink
//	   124     4  the first bytes of the digest
//
// A commit time replaces the last 4 bytes with its low half, and the top 4 bytes of the amount,
// which are always zero, with its high half. For the rows of holds, see also encodeHoldFields.
func (r *Row) Encode(b []byte) {
	le := binary.LittleEndian
	_ = b[RowSize-1]
	if r.Kind == RowTombstone {
		clear(b[:RecordSize])
		copy(b, r.Record[:16])
		copy(b[16:], r.Digest[:])
	} else {
		copy(b, r.Record[:])
	}
	le.PutUint64(b[64:], r.Index)
	le.PutUint64(b[72:], r.Term)
	le.PutUint64(b[80:], uint64(r.TimeNs))
	le.PutUint32(b[88:], r.Item)
	le.PutUint32(b[92:], r.Epoch)
	b[96] = byte(r.Kind)
	b[97] = byte(r.State)
	b[98] = byte(r.Reason)
	b[99] = rowFlags(r)
	if refused(r) {
		le.PutUint64(b[100:], r.Available.Lo)
		le.PutUint64(b[108:], r.Available.Hi)
	} else {
		le.PutUint64(b[100:], r.PrevOf[0])
		le.PutUint64(b[108:], r.PrevOf[1])
	}
	le.PutUint64(b[116:], r.Prev)
	le.PutUint16(b[122:], uint16(r.ActorLink))
	clear(b[124:RowSize])
	r.encodeHoldFields(b)
	if r.CommitNs != 0 {
		invariant.Check(le.Uint32(b[44:]) == 0, "a committed record leaves room for the commit time")
		le.PutUint32(b[44:], uint32(r.CommitNs>>32))
		le.PutUint32(b[124:], uint32(r.CommitNs))
	} else if hasDigest(r) {
		copy(b[124:RowSize], r.Digest[:rowCheckSize])
	}
}

func rowFlags(r *Row) byte {
	var flags byte
	if r.Wildcard {
		flags = rowWildcard
	}
	if r.Continuation {
		flags |= rowContinuation
	}
	if r.Timed {
		flags |= rowTimed
	}
	if r.CommitNs != 0 {
		flags |= rowDated
	}
	if r.TextElsewhere {
		flags |= rowTextElsewhere
	}
	if r.RefundKey {
		flags |= rowRefundKey
	}
	if r.Account == 0 {
		return flags
	}
	for i, a := range r.Record.Accounts() {
		if a == r.Account {
			return flags | rowOfDebit<<i
		}
	}
	invariant.Fail("a refusal of %s is about account %d, which it does not touch", r.Record.ID(), r.Account)
	return flags
}

// Decode reads what Encode wrote. The caller must set Position. The error wraps ErrFormat if the
// row has a kind or flags that this version does not know.
func (r *Row) Decode(b []byte) error {
	le := binary.LittleEndian
	_ = b[RowSize-1]
	*r = Row{
		Index: le.Uint64(b[64:]), Term: le.Uint64(b[72:]), TimeNs: int64(le.Uint64(b[80:])),
		Item: le.Uint32(b[88:]), Epoch: le.Uint32(b[92:]),
		Kind: RowKind(b[96]), State: TransferState(b[97]), Reason: Reason(b[98]),
		Prev: le.Uint64(b[116:]) & prevMask, ActorLink: ActorLink(le.Uint16(b[122:])),
	}
	flags := b[99]
	switch {
	case r.Kind < RowGenesis:
		return errRow
	case int(r.Kind) >= len(rowKindNames):
		return unknownKind("row kind", uint8(r.Kind))
	case flags&rowTextElsewhere != 0 && r.Kind != RowCommit, flags&rowRefundKey != 0 && !(*Record)(b).IsRefundLink():
		return unknownKind("row flags", flags)
	case flags&rowRefundKey != 0 && r.Kind == RowTombstone: // it has no record, so it is not a link
		return errRow
	}
	r.Wildcard = flags&rowWildcard != 0
	r.Continuation = flags&rowContinuation != 0
	r.Timed = flags&rowTimed != 0
	r.RefundKey, r.TextElsewhere = flags&rowRefundKey != 0, flags&rowTextElsewhere != 0
	if r.Kind == RowTombstone {
		copy(r.Record[:], b[:16])
		copy(r.Digest[:], b[16:])
	} else {
		r.Record = Record(b)
	}
	if flags&rowDated != 0 {
		r.CommitNs = int64(le.Uint32(b[44:]))<<32 | int64(le.Uint32(b[124:]))
		if r.State != Committed && r.Kind != RowMoved || r.CommitNs <= 0 || r.CommitNs > r.TimeNs {
			return errRow
		}
		clear(r.Record[44:48])
	}
	if !r.Record.Known() {
		return unknownKind("record kind", uint8(r.Record.kind()))
	}
	for i, a := range r.Record.Accounts() {
		if flags&(rowOfDebit<<i) != 0 {
			r.Account = a
		}
	}
	if refused(r) {
		r.Available = Amount{Lo: le.Uint64(b[100:]), Hi: le.Uint64(b[108:])}
	} else {
		r.PrevOf[0], r.PrevOf[1] = le.Uint64(b[100:]), le.Uint64(b[108:])
	}
	r.decodeHoldFields(b)
	if hasDigest(r) {
		r.Digest = DigestOf(r.Record)
		if r.CommitNs == 0 && [rowCheckSize]byte(r.Digest[:]) != [rowCheckSize]byte(b[124:RowSize]) {
			return errRow
		}
	}
	return nil
}

// RowOutcome returns the id in an encoded row, and whether the row is that id's final outcome.
func RowOutcome(b []byte) (TransferID, bool) {
	r := Row{Kind: RowKind(b[96]), State: TransferState(b[97]), Continuation: b[99]&rowContinuation != 0}
	return TransferID(b[:16]), r.Outcome()
}
