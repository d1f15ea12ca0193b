package ledger

import (
	"encoding/binary"
	"errors"

	"raftbank/internal/support/invariant"
)

// RowSize is the size in bytes of a row of history on disk and in backups.
const RowSize = 128

// Flag bits of a row.
const (
	rowWildcard      = 1 << iota
	rowOfDebit       // the refusal is about the operation's debit account
	rowOfCredit      // or about its credit account
	rowLater         // the row goes on with the operation of the row before
	rowTimed         // Row.Timed
	rowDated         // the row has a commit time
	rowTextElsewhere // Row.TextElsewhere
	rowRefundKey     // Row.RefundKey
	rowCheckSize     = 4
)

// prevMask selects the 6 bytes of Row.Prev, which allow for 32 PiB of rows.
const prevMask = 1<<48 - 1

// errRow says that 128 bytes are no row; their block's checksum was right, so the writer was wrong.
var errRow = errors.New("row cannot be decoded")

// refused reports whether a row is a durable no: it changed no account, and needs room for the numbers that
// explain it.
func refused(r *Row) bool {
	return r.State == Aborted && (r.Kind == RowIntra || r.Kind == RowPrepare)
}

// hasDigest reports whether the row's digest is the one of its record. A leader proposes no other
// (replica: a request with another one is refused), so 4 bytes of it suffice to notice a fault. That of several records is not kept.
func hasDigest(r *Row) bool {
	return (r.Kind == RowPrepare || r.Kind == RowCommit || r.Kind == RowAbort) && !r.Later && !r.Record.Linked()
}

// Encode writes a row into b, which is RowSize long. Its position is where it stands.
//
// Layout, little endian: record 64 (of a tombstone id 16, digest 32); index 8, term 8, time 8, item 4,
// epoch 4, kind 1, state 1, reason 1, flags 1; of a refusal what could be spent 16, else the previous rows of
// the debit and the credit account 8 each; the id's previous row 6; the link to the actor 2; the digest's first 4 bytes.
// A commit time takes the place of those 4 bytes (low half), and of the top 4 bytes of the amount,
// which are zero (high half).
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
	b[96], b[97], b[98], b[99] = byte(r.Kind), byte(r.State), byte(r.Reason), rowFlags(r)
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
	if r.Later {
		flags |= rowLater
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

// Decode reads what Encode wrote. The position is the caller's to set. The error wraps ErrFormat if
// the row has a kind or flags that this version does not know.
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
	}
	r.Wildcard, r.Later, r.Timed = flags&rowWildcard != 0, flags&rowLater != 0, flags&rowTimed != 0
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

// RowOutcome returns the id of an encoded row that holds the outcome of a transfer.
func RowOutcome(b []byte) (TransferID, bool) {
	r := Row{Kind: RowKind(b[96]), State: TransferState(b[97]), Later: b[99]&rowLater != 0}
	return TransferID(b[:16]), r.Outcome()
}
