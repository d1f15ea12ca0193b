package ledger

import (
	"encoding/binary"

	"raftbank/internal/core/shard"
)

// Transfer is the readable form of a record that moves money: amount minor units from Debit to Credit.
type Transfer struct {
	ID       TransferID
	Debit    shard.Account
	Credit   shard.Account
	Amount   Amount
	UserData uint64 // for the caller; kinds other than KindTransfer have a use of their own for it
	Currency shard.Currency
	Code     uint16
	Kind     Kind
	All      bool  // sets FlagAll
	UpTo     bool  // sets FlagUpTo
	Terms    Terms // a Day replaces Code
}

// Record returns the canonical form: id 16, debit 8, credit 8, amount 16 (low word first), user data 8, currency 4, code 2, flags 1,
// kind 1; little endian.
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

// TransferOf reads what Transfer.Record wrote. Every record reads as some transfer; Check says whether it is one.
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

// Link makes one operation of records: it flags all but the last.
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
	amount, debit, credit := r.amount(), r.Debit(), r.Credit()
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
