package ledger

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"raftbank/internal/core/shard"
)

// RecordSize is the size in bytes of a Record.
const RecordSize = 64

// Record is one part of an operation in its canonical form, which clients send, the log stores and
// digests cover. Only this package interprets it. The replication and commit code needs only an
// operation's id, digest, participants and outcome.
//
// Every part debits one account and credits another by the same amount, so all kinds share one
// layout. In bytes, little endian: id 16, debit 8, credit 8, amount 16 (low word first), data 8,
// currency 4, code 2, flags 1, kind 1. The meaning of data depends on the kind. Records of text
// have a layout of their own (note.go).
type Record [RecordSize]byte

// Flags modify a record.
type Flags uint8

// The flags of a record.
const (
	FlagLinked Flags = 1 // the next record belongs to the same operation
	FlagAll    Flags = 2 // the transfer moves everything available (all.go)
	FlagRefund Flags = 4 // the record links a refund to its payment (refund.go)

	FlagDated    Flags = 8  // the code is the effective date (terms.go)
	FlagOverdraw Flags = 16 // the payers' funds are not checked (terms.go)
	FlagForce    Flags = 32 // neither funds, freezes nor maximum balances are checked (terms.go)
	FlagUpTo     Flags = 64 // the hold may be smaller than its amount (upto.go)
)

// Kind says what a record does. The numbers are part of the wire and log formats.
type Kind uint8

// Kinds of records, with the files that implement them.
const (
	KindTransfer Kind = 0 // transfer.go
	KindText     Kind = 1 // note.go
	KindHold     Kind = 2 // hold.go, with the next three
	KindCapture  Kind = 3
	KindRelease  Kind = 4
	KindExpire   Kind = 5
	KindExtend   Kind = 6 // holdend.go

	KindCompanyRefund Kind = 7 // companyrefund.go
	KindHoldLink      Kind = 8 // holdlink.go
	KindIncrease      Kind = 9 // adjust.go, with the next one
	KindDecrease      Kind = 10

	KindPermanentText Kind = 11 // note.go; only in rows, never in an operation
	KindCondition     Kind = 12 // condition.go
)

// transfers reports whether the kind moves an amount from one balance to another.
func (k Kind) transfers() bool { return k == KindTransfer || k == KindCompanyRefund }

// isText reports whether records of the kind have text in place of an id, accounts and an amount.
func (k Kind) isText() bool { return k == KindText || k == KindPermanentText }

// rules describes one kind of record. Its effect on accounts is in effect.go.
type rules struct {
	// check makes the checks that need no state, and returns ReasonNone if the record passes.
	check func(*Record) Reason
	// level is the lowest format level whose log may contain the kind. Older programs stop at it.
	level uint32
	// alone means that the record must be its operation's only part. Such a record changes only its
	// debit account.
	alone bool
}

// kinds holds the rules by Kind.
var kinds = [...]rules{
	KindTransfer: {check: checkTransfer},
	KindText:     {},
	KindHold:     {check: checkHold, alone: true},
	KindCapture:  {check: checkTransfer},
	KindRelease:  {check: checkEnd, alone: true},
	KindExpire:   {check: checkEnd, alone: true},
	KindExtend:   {check: checkExtend, alone: true, level: LevelFacts},

	KindCompanyRefund: {check: checkTransfer, level: LevelCorrections},
	KindHoldLink:      {check: checkMisplaced, level: LevelCorrections},
	KindIncrease:      {check: checkAdjustment, alone: true, level: LevelCorrections},
	KindDecrease:      {check: checkAdjustment, alone: true, level: LevelCorrections},

	KindPermanentText: {level: LevelControls},
	KindCondition:     {check: checkMisplaced, level: LevelConditions},
}

// ID returns the operation's id.
func (r *Record) ID() TransferID { return TransferID(r[:16]) }

// SetID sets the id of this record.
func (r *Record) SetID(id TransferID) { copy(r[:], id[:]) }

// Linked reports whether the next record belongs to the same operation.
func (r *Record) Linked() bool { return Flags(r[62])&FlagLinked != 0 }
func (r *Record) kind() Kind   { return Kind(r[63]) }

// Debit returns the account that pays. Either account of a record may be on another shard.
func (r *Record) Debit() shard.Account { return shard.Account(binary.LittleEndian.Uint64(r[16:])) }

// Credit returns the account that is paid.
func (r *Record) Credit() shard.Account { return shard.Account(binary.LittleEndian.Uint64(r[24:])) }

// Accounts returns the debit account and the credit account. Text has none.
func (r *Record) Accounts() [2]shard.Account {
	if r.kind().isText() {
		return [2]shard.Account{}
	}
	return [2]shard.Account{r.Debit(), r.Credit()}
}

func (r *Record) amount() Amount {
	return Amount{Lo: binary.LittleEndian.Uint64(r[32:]), Hi: binary.LittleEndian.Uint64(r[40:])}
}

// data returns the field whose meaning depends on the kind: the user data of a transfer, the expiry
// of a hold or an extension, or the hold's row plus 1 in a capture or an adjustment.
func (r *Record) data() uint64 { return binary.LittleEndian.Uint64(r[48:]) }

func (r *Record) currency() shard.Currency {
	return shard.Currency(binary.LittleEndian.Uint32(r[56:]))
}

// Known reports whether this program knows the record's kind. A replica stops at an unknown kind,
// because it cannot apply the record as newer replicas do.
func (r *Record) Known() bool { return int(r.kind()) < len(kinds) }

// Touches reports whether a record names an account.
func (r *Record) Touches(a shard.Account) bool {
	return !r.kind().isText() && (r.Debit() == a || r.Credit() == a)
}

// Operation is everything that is submitted under one id: 1 to MaxParts parts that take effect
// atomically, then any conditions, then the link record of a refund or a forced capture, if any, and
// then any text. All records but the last have FlagLinked. Every part has the operation's id.
type Operation []Record

// MaxParts is the most parts of an operation, not counting conditions, a link or text.
const MaxParts = 16

// MaxDigested is the most records of an operation without its text.
const MaxDigested = MaxParts + MaxConditions + 1

// First splits records into their first operation and the rest.
func First(records []Record) (op Operation, rest []Record) {
	n := 1
	for n < len(records) && records[n-1].Linked() {
		n++
	}
	return records[:n:n], records[n:]
}

// Operations returns the number of operations in records.
func Operations(records []Record) int {
	n := len(records)
	for i := range n - 1 {
		n -= int(records[i][62] & byte(FlagLinked))
	}
	return n
}

// ID returns the operation's id.
func (o Operation) ID() TransferID { return o[0].ID() }

// Parts returns the records that name accounts and amounts: all but conditions, a link and text.
func (o Operation) Parts() Operation {
	if o = o.WithoutText(); len(o) > 1 && o[len(o)-1].isLink() {
		o = o[:len(o)-1]
	}
	for len(o) > 1 && o[len(o)-1].kind() == KindCondition {
		o = o[:len(o)-1]
	}
	return o
}

// WithoutText returns the records that the digest covers: the parts, conditions and a link.
func (o Operation) WithoutText() Operation {
	n := len(o)
	for n > 1 && o[n-1].kind() == KindText {
		n--
	}
	return o[:n]
}

// Level returns the format level that a shard must have reached before its log may contain the
// operation. Kinds that this program does not know are left to Check.
func (o Operation) Level() uint32 {
	level := LevelFirst
	for i := range o {
		if o[i].Known() {
			level = max(level, kinds[o[i].kind()].level)
		}
		if o[i].all() || o[i].IsRefundLink() {
			level = max(level, LevelFacts)
		}
		if Flags(o[i][62])&termFlags != 0 {
			level = max(level, LevelNames)
		}
		if o[i].Forced() || o[i].upTo() {
			level = max(level, LevelCorrections)
		}
		if o[i].Forced() && o[i].all() {
			level = max(level, LevelControls)
		}
	}
	return level
}

// PlacesHold reports whether the operation places a hold.
func (o Operation) PlacesHold() bool { return o[0].kind() == KindHold }

// EndsHold reports whether the operation releases or expires a hold. It has the hold's id, so the
// outcome that is recorded for that id is not its own.
func (o Operation) EndsHold() bool { return o[0].kind() == KindRelease || o[0].kind() == KindExpire }

// ChangesHold reports whether the operation ends or extends a hold. Both reuse the hold's id.
func (o Operation) ChangesHold() bool { return o.EndsHold() || o[0].kind() == KindExtend }

// CapturesOrReleases reports whether the operation takes money out of a hold: it is a capture, forced
// or not and with any further parts, a release, or a decrease.
func (o Operation) CapturesOrReleases() bool {
	return slices.ContainsFunc(o, func(r Record) bool {
		k := r.kind()
		return k == KindCapture || k == KindHoldLink || k == KindRelease || k == KindDecrease
	})
}

// Digest returns the SHA-256 hash of the operation's records. It excludes text, so that text can be
// erased.
func (o Operation) Digest() Digest { return DigestOf(o...) }

// Same reports whether two operations have the same records, apart from text.
func (o Operation) Same(other Operation) bool {
	a, b := o.WithoutText(), other.WithoutText()
	if len(a) != len(b) {
		return false
	}
	for i := range a {
		if a[i] != b[i] {
			return false
		}
	}
	return true
}

// Check returns why an operation is malformed, or ReasonNone. It needs no state. A leader rejects a
// malformed operation before it reaches the log, so its id stays unused.
func Check(op Operation) Reason {
	if op.Plain() && !op.ID().IsZero() {
		return checkTransfer(&op[0]) // no rule about flags or parts applies
	}
	if op.IsCompanyRefund() && op.link() == nil {
		return ReasonBadRefund
	}
	if len(op) == 1 {
		return checkPart(&op[0], false)
	}
	parts, captures := op.Parts(), 0
	textFrom := len(op.WithoutText())
	if len(parts) > MaxParts || len(op)-textFrom > maxTextRecords {
		return ReasonBadParts
	}
	for i := range op {
		r := &op[i]
		switch {
		case r.Known() && r.kind() == KindText && i >= textFrom:
			if Flags(r[62])&^FlagLinked != 0 || r.Linked() != (i < len(op)-1) {
				return ReasonBadFlags
			}
			continue
		case i >= len(parts) && r.kind() == KindCondition && !r.isLink():
			if i > len(parts) {
				continue // checked with the first one
			}
			conditions := op.conditionRecords()
			if reason := checkConditions(parts, conditions, i+len(conditions) < len(op)); reason != ReasonNone {
				return reason
			}
			continue
		case i >= len(parts): // the link
			if reason := checkLink(parts, i-len(parts), r, textFrom < len(op)); reason != ReasonNone {
				return reason
			}
			continue
		case i > 0 && r.ID() != op.ID():
			return ReasonBadID
		case (r.kind() == KindCompanyRefund) != op.IsCompanyRefund():
			return ReasonBadParts
		case r.Terms() != op.Terms():
			return ReasonBadFlags
		}
		if reason := checkPart(r, i < len(op)-1); reason != ReasonNone {
			return reason
		}
		if r.kind() == KindCapture {
			captures++
		}
		if len(parts) > 1 && (kinds[r.kind()].alone || r.all()) || captures > 1 {
			return ReasonBadParts
		}
	}
	return ReasonNone
}

func checkPart(r *Record, linked bool) Reason {
	switch {
	case r.ID().IsZero():
		return ReasonBadID
	case !r.Known() || r.kind().isText() || Flags(r[62])&^(FlagLinked|FlagAll|FlagUpTo|termFlags) != 0 || r.Linked() != linked:
		return ReasonBadFlags
	case r.all() && (r.kind() != KindTransfer || r.Debit().OfBank()):
		return ReasonBadFlags
	case r.upTo() && (r.kind() != KindHold || r.Forced()):
		return ReasonBadFlags
	case Flags(r[62])&termFlags != 0 && !r.termsFit():
		return ReasonBadFlags
	}
	return kinds[r.kind()].check(r)
}

// checkMisplaced refuses a link or a condition where a part belongs.
func checkMisplaced(*Record) Reason { return ReasonBadParts }

// DigestOf returns the digest of the operation that consists of records. See Operation.Digest.
func DigestOf(records ...Record) Digest {
	if len(records) == 1 {
		return sha256.Sum256(records[0][:])
	}
	h := sha256.New()
	parts := Operation(records).WithoutText()
	for i := range parts {
		h.Write(parts[i][:])
	}
	return Digest(h.Sum(nil))
}
