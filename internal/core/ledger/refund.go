package ledger

import (
	"math/bits"
	"slices"
)

// This file defines the records of a refund (docs/internals/formats/operations.md, "Refunds"). refundtally.go
// decides whether a shard accepts one.
//
// A refund is an operation with an id of its own. Each of its parts is an ordinary transfer that
// mirrors one part of the payment, called a leg. A link record follows the parts and is covered by
// the digest. It has FlagRefund, the payment's id, and a bit for each mirrored leg.
//
// The link is otherwise a copy of the first part with the amount 0, not a kind of its own.

// IsRefundLink reports whether the record links a refund to its payment. It moves no money, and its
// ID is the payment's.
func (r *Record) IsRefundLink() bool { return Flags(r[62])&FlagRefund != 0 }

// refundLink returns the link of a refund with the given first part. Bit i of legs stands for part i
// of the payment.
func refundLink(first *Record, payment TransferID, legs uint16) Record {
	link := Transfer{
		ID: payment, Debit: first.Debit(), Credit: first.Credit(), Currency: first.currency(), UserData: uint64(legs),
	}.Record()
	link[62] = byte(FlagRefund)
	return link
}

// linkReversal is set in the low byte of a link's code if the refund is a reversal.
const linkReversal = 1

// linkConditionsOffset is where a link has the number of its refund's conditions, so that the link's
// row alone tells where the refund begins.
const linkConditionsOffset = codeOffset + 1

// AsReversal returns a copy of a refund that is marked as a reversal: its caller asked for all that
// was left, not for these amounts. The mark decides nothing, but lets a retry recognise its request.
func (o Operation) AsReversal() Operation {
	o = slices.Clone(o)
	o.link()[codeOffset] |= linkReversal
	return o
}

// IsReversal reports whether the operation is a refund that AsReversal has marked.
func (o Operation) IsReversal() bool {
	link := o.link()
	return link != nil && link[codeOffset]&linkReversal != 0
}

// link returns the link record of a refund, or nil for any other operation.
func (o Operation) link() *Record {
	if o = o.WithoutText(); len(o) > 1 && o[len(o)-1].IsRefundLink() {
		return &o[len(o)-1]
	}
	return nil
}

// RefundOf returns the id of the payment that the operation refunds. ok is false if it is not a
// refund.
func (o Operation) RefundOf() (payment TransferID, ok bool) {
	if link := o.link(); link != nil {
		return link.ID(), true
	}
	return payment, false
}

// RefundedLegs returns, for each part of a refund, the index of the payment's part that it mirrors.
// It returns nil for any other operation.
func (o Operation) RefundedLegs() (legs []int) {
	if link := o.link(); link != nil {
		for mask := uint16(link.data()); mask != 0; mask &= mask - 1 {
			legs = append(legs, bits.TrailingZeros16(mask))
		}
	}
	return legs
}

// Refundable returns ReasonNone if the operation is a payment, and otherwise ReasonNotRefundable.
// Holds and refunds cannot be refunded; captures can.
func (o Operation) Refundable() Reason {
	if o.link() != nil || kinds[o[0].kind()].alone {
		return ReasonNotRefundable
	}
	return ReasonNone
}

// HasCustomer reports whether a part of the operation names a customer's account.
func (o Operation) HasCustomer() bool { return o.firstCustomerPart() >= 0 }

// IsExchange reports whether a payment has parts in more than one currency. The ledger knows no
// exchange rates, so such a payment can only be reversed whole.
func (o Operation) IsExchange() bool {
	for i := range o.Parts() {
		if o[i].currency() != o[0].currency() {
			return true
		}
	}
	return false
}

// NewRefund returns the refund, under an id, of amounts[i] of each part i of a payment. A part whose
// amount is zero or missing is left out. The payment must have at least one record.
//
// Whether the amounts fit is left to the keepers. The reason is ReasonNotRefundable,
// ReasonPartialExchange, ReasonBadRefund for more amounts than parts, ReasonBadAmount if all are zero
// or one is above MaxMoved, or ReasonBadID.
func NewRefund(id TransferID, payment Operation, amounts []Amount) (Operation, Reason) {
	if reason := payment.Refundable(); reason != ReasonNone {
		return nil, reason
	}
	if len(amounts) > min(len(payment.Parts()), MaxParts) {
		return nil, ReasonBadRefund
	}
	var op Operation
	var legs uint16
	for i, amount := range amounts {
		leg := &payment[i]
		if !amount.IsZero() {
			back := Transfer{ID: id, Debit: leg.Credit(), Credit: leg.Debit(), Amount: amount, Currency: leg.currency()}
			op, legs = append(op, back.Record()), legs|1<<i
		}
	}
	if len(op) == 0 {
		return nil, ReasonBadAmount
	}
	op = Link(append(op, refundLink(&op[0], payment.ID(), legs))...)
	if slices.ContainsFunc(op, func(r Record) bool { return r.IsCompanyPart() }) {
		op = op.AsCompanyRefund(payment)
	}
	reason := Check(op)
	if reason == ReasonNone {
		reason = op.mirrors(payment)
	}
	if reason != ReasonNone {
		return nil, reason
	}
	return op, ReasonNone
}

// checkRefund is the part of Check that applies to an operation with a refund link. more says that
// text follows the link.
func checkRefund(parts Operation, conditions int, link *Record, more bool) Reason {
	legs := uint16(link.data())
	want := refundLink(&parts[0], link.ID(), legs)
	want[codeOffset] = link[codeOffset] & linkReversal
	want[linkConditionsOffset] = byte(conditions)
	if more {
		want[62] |= byte(FlagLinked)
	}
	switch {
	case link.ID().IsZero() || link.ID() == parts.ID():
		return ReasonBadID
	case *link != want || bits.OnesCount16(legs) != len(parts):
		return ReasonBadRefund
	}
	for i := range parts {
		switch {
		case !parts[i].kind().transfers() || parts[i].all():
			return ReasonBadParts
		case parts.IsCompanyRefund() && parts[i].namedAnchor() != parts[0].namedAnchor():
			return ReasonBadRefund
		case !parts.IsCompanyRefund() && parts[i].IsCompanyPart():
			return ReasonNotRefundable
		}
	}
	return ReasonNone
}

// mirrors returns why a well-formed refund can never apply to a payment, or ReasonNone. It compares
// every part with its leg, including legs of which another shard is the keeper. It checks amounts
// only for an exchange; RefundTally checks the others.
func (o Operation) mirrors(payment Operation) Reason {
	if reason := payment.Refundable(); reason != ReasonNone {
		return reason
	}
	switch company := o.IsCompanyRefund(); {
	case !company && !payment.HasCustomer():
		return ReasonNotRefundable
	case company && o[0].namedAnchor() != payment.anchor():
		return ReasonBadRefund
	}
	legs, whole := payment.Parts(), true
	for i, n := range o.RefundedLegs() {
		if n >= len(legs) {
			return ReasonBadRefund
		}
		part, leg := &o[i], &legs[n]
		if part.Debit() != leg.Credit() || part.Credit() != leg.Debit() || part.currency() != leg.currency() {
			return ReasonBadRefund
		}
		whole = whole && part.amount() == leg.amount()
	}
	if payment.IsExchange() && !(whole && o.takesWholeGroups(legs)) {
		return ReasonPartialExchange
	}
	return ReasonNone
}

// takesWholeGroups reports whether a refund names all or none of a payment's customer parts, and all
// or none of its company parts.
func (o Operation) takesWholeGroups(legs Operation) bool {
	var groups [2]uint64
	for i := range legs {
		groups[flag(legs[i].IsCompanyPart())] |= 1 << i
	}
	named := o.link().data()
	return named == groups[0] || named == groups[1] || named == groups[0]|groups[1]
}
