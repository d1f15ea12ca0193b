package ledger

import (
	"cmp"
	"encoding/binary"
	"math/big"
	"slices"

	"raftbank/internal/core/shard"
)

// This file defines the records of a payment's conditions (docs/internals/formats/operations.md,
// "Conditions"). conditioncheck.go decides whether they hold.

// MaxConditions is the most conditions of an operation.
const MaxConditions = 4

// Condition bounds the balance that a customer's account has just before a payment. The bounds are
// inclusive, and nil means that there is none.
type Condition struct {
	Account  shard.Account
	Min, Max *big.Int
}

// A bound is stored as a magnitude of boundBytes, and two bits in the record's code.
const (
	boundBytes = 12
	minOffset  = 32
	maxOffset  = 48

	boundSet      = 1
	boundNegative = 2
	maxShift      = 2 // from the bits of Min to those of Max
)

// BoundFits reports whether a number can be a bound: its magnitude is at most MaxMoved.
func BoundFits(n *big.Int) bool { return n.BitLen() <= 8*boundBytes }

// putBound writes the magnitude of a bound that fits, and returns its bits of the code.
func putBound(b []byte, n *big.Int) (code byte) {
	if n == nil {
		return 0
	}
	slices.Reverse(n.FillBytes(b[:boundBytes]))
	if n.Sign() < 0 {
		return boundSet | boundNegative
	}
	return boundSet
}

// readBound is the inverse of putBound.
func readBound(b []byte, code byte) *big.Int {
	if code&boundSet == 0 {
		return nil
	}
	magnitude := slices.Clone(b[:boundBytes])
	slices.Reverse(magnitude)
	n := new(big.Int).SetBytes(magnitude)
	if code&boundNegative != 0 {
		n.Neg(n)
	}
	return n
}

func (c Condition) record(id TransferID) Record {
	var r Record
	r.SetID(id)
	binary.LittleEndian.PutUint64(r[16:], uint64(c.Account))
	r[codeOffset] = putBound(r[minOffset:], c.Min) | putBound(r[maxOffset:], c.Max)<<maxShift
	r[63] = byte(KindCondition)
	return r
}

// Condition returns the content of a record of KindCondition.
func (r *Record) Condition() Condition {
	code := r[codeOffset]
	return Condition{Account: r.Debit(), Min: readBound(r[minOffset:], code), Max: readBound(r[maxOffset:], code>>maxShift)}
}

// WithConditions returns a copy of an operation that has none, with conditions whose bounds fit. It
// sorts them by account, so their order does not change the digest.
func (o Operation) WithConditions(conditions []Condition) Operation {
	records := make([]Record, len(conditions))
	for i, c := range conditions {
		records[i] = c.record(o.ID())
	}
	slices.SortFunc(records, func(a, b Record) int { return cmp.Compare(a.Debit(), b.Debit()) })
	parts := len(o.Parts())
	o = Link(slices.Concat(o[:parts], records, o[parts:])...)
	if link := o.link(); link != nil {
		link[linkConditionsOffset] = byte(len(records))
	}
	return o
}

// conditionRecords returns the records between the parts and the link or text.
func (o Operation) conditionRecords() Operation {
	first := len(o.Parts())
	end := first
	for end < len(o) && o[end].kind() == KindCondition {
		end++
	}
	return o[first:end]
}

// Conditions returns the operation's conditions in the order of their accounts, or nil.
func (o Operation) Conditions() (conditions []Condition) {
	for _, r := range o.conditionRecords() {
		conditions = append(conditions, r.Condition())
	}
	return conditions
}

// HasConditions reports whether the operation has exactly these conditions, in any order.
func (o Operation) HasConditions(conditions []Condition) bool {
	stored := o.Conditions()
	return len(stored) == len(conditions) && !slices.ContainsFunc(conditions, func(c Condition) bool {
		return !slices.ContainsFunc(stored, func(s Condition) bool { return s.record(o.ID()) == c.record(o.ID()) })
	})
}

// Inseparable reports whether two customer accounts are on one shard under every placement table:
// they are the same account, or in the same series, as all accounts of an owner are.
func Inseparable(a, b shard.Account) bool {
	return a == b || a.Series() != 0 && a.Series() == b.Series()
}

// checkConditions is the part of Check that applies to the conditions of well-formed parts. more
// says that a link or text follows them.
func checkConditions(parts, conditions Operation, more bool) Reason {
	first := conditions[0].Debit()
	takesPart := slices.ContainsFunc(parts, func(r Record) bool { return Inseparable(first, r.Debit()) || Inseparable(first, r.Credit()) })
	if len(conditions) > MaxConditions || kinds[parts[0].kind()].alone || parts[0].all() || first.OfBank() || !takesPart {
		return ReasonBadParts
	}
	previous := shard.Account(0)
	for i := range conditions {
		c := conditions[i].Condition()
		want := c.record(parts.ID())
		if more || i < len(conditions)-1 {
			want[62] = byte(FlagLinked)
		}
		switch {
		case conditions[i] != want:
			return ReasonBadFlags
		case c.Account <= previous || !Inseparable(first, c.Account):
			return ReasonBadParts
		case c.Min == nil && c.Max == nil, c.Min != nil && c.Max != nil && c.Min.Cmp(c.Max) > 0:
			return ReasonBadAmount
		}
		previous = c.Account
	}
	return ReasonNone
}
