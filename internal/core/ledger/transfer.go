package ledger

import (
	"encoding/binary"

	"raftbank/internal/core/shard"
)

// Transfer is the decoded form of a Record. It moves Amount minor units from Debit to Credit.
type Transfer struct {
	ID       TransferID
	Debit    shard.Account
	Credit   shard.Account
	Amount   Amount
	UserData uint64 // opaque in a KindTransfer; other kinds use it as Record.data describes
	Currency shard.Currency
	Code     uint16
	Kind     Kind
	All      bool  // sets FlagAll
	UpTo     bool  // sets FlagUpTo
	Terms    Terms // a Day replaces Code
}

// Record returns the transfer in its canonical form.
func (t Transfer) Record() Record {
	var r Record
	le := binary.LittleEndian
	copy(r[:], t.ID[:])
	le.PutUint64(r[16:], uint64(t.Debit))
	le.PutUint64(r[24:], uint64(t.Credit))
	le.PutUint64(r[32:], t.Amount.Lo)
	le.PutUint64(r[40:], t.Amount.Hi)
	le.PutUint64(r[48:], t.UserData)
	le.PutUint32(r[56:], uint32(t.Currency))
	le.PutUint16(r[60:], t.Code)
	if t.All {
		r[62] = byte(FlagAll)
	}
	if t.UpTo {
		r[62] |= byte(FlagUpTo)
	}
	r[63] = byte(t.Kind)
	r.setTerms(t.Terms)
	return r
}

// TransferOf is the inverse of Transfer.Record. It accepts any record; use Check to validate it.
func TransferOf(r *Record) Transfer {
	le := binary.LittleEndian
	t := Transfer{
		ID: r.ID(), Debit: r.Debit(), Credit: r.Credit(), Amount: r.amount(),
		UserData: r.data(), Currency: r.currency(), Code: le.Uint16(r[60:]), Kind: r.kind(), All: r.all(), UpTo: r.upTo(), Terms: r.Terms(),
	}
	if t.Terms.Day != 0 {
		t.Code = 0
	}
	return t
}

// Plain reports whether the operation is a single transfer without flags, and so without text, a
// link or terms.
func (o Operation) Plain() bool { return len(o) == 1 && o[0].kind() == KindTransfer && o[0][62] == 0 }

// Link joins records into one operation, in place, by setting FlagLinked on all but the last.
func Link(records ...Record) Operation {
	for i := range records {
		records[i][62] &^= byte(FlagLinked)
		if i < len(records)-1 {
			records[i][62] |= byte(FlagLinked)
		}
	}
	return records
}

func checkTransfer(r *Record) Reason {
	amount := r.amount()
	debit := r.Debit()
	credit := r.Credit()
	switch {
	case amount.IsZero() && !r.all() || amount.Cmp(MaxMoved) > 0:
		return ReasonBadAmount
	case debit == 0 || credit == 0:
		return ReasonNoAccount
	case !r.currency().Valid():
		return ReasonBadCurrency
	case debit == credit:
		return ReasonSameAccount
	case r.kind() == KindCapture && (r.data() == 0 || debit.OfBank()):
		return ReasonNoHold
	}
	return ReasonNone
}
