package sim

import (
	"math/big"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// This file has the reference model's rules for refunds. A refund is a transfer that returns all or
// some of a committed payment. A leg is a part of that payment. The shard that pays a leg back
// keeps the leg: it votes on all its refunds, and counts the prepared ones too. Of two concurrent
// refunds of 60 from a leg of 100, it therefore accepts only one.
//
// A company part is a leg between two company accounts. Those accounts exist on every shard, so the
// leg is kept by the shard of the payment's anchor, its first customer. An exchange is a payment
// with legs in different currencies (docs/internals/protocol/refunds.md).

// keptLegs returns the indexes of a refund's parts whose legs this shard keeps.
func (s *refShard) keptLegs(refund ledger.Operation) (kept []int) {
	for i, side := range s.sides(refund) { // two for each part
		if side.debit && side.home == s.id {
			kept = append(kept, i/2)
		}
	}
	return kept
}

// liveRefunds returns a payment's committed and prepared refunds. It includes only the refunds that
// pay back a leg which this shard keeps.
func (s *refShard) liveRefunds(payment ledger.TransferID) []*refOutcome {
	return slices.DeleteFunc(slices.Clone(s.refunds[payment]), func(o *refOutcome) bool { return o.state == ledger.Aborted })
}

// noteRefund remembers an operation if it pays back a leg that this shard keeps.
func (s *refShard) noteRefund(o *refOutcome) {
	if payment, ok := o.op.RefundOf(); ok && len(s.keptLegs(o.op)) > 0 {
		s.refunds[payment] = append(s.refunds[payment], o)
	}
}

// refundRefusal returns the reason why the refund rules refuse op on this shard, if any, and
// whether finishing prepared transfers could change that.
func (s *refShard) refundRefusal(op ledger.Operation) (reason ledger.Reason, wait bool) {
	id, ok := op.RefundOf()
	if !ok || len(s.keptLegs(op)) == 0 {
		return ledger.ReasonNone, false
	}
	payment := s.ids[id]
	if payment == nil || payment.state != ledger.Committed {
		return ledger.ReasonNoPayment, payment != nil && payment.state == ledger.Prepared
	}
	others := s.liveRefunds(id)
	wait = slices.ContainsFunc(others, func(o *refOutcome) bool { return o.state == ledger.Prepared })
	if reason := refundMismatch(op, payment.op); reason != ledger.ReasonNone {
		// A mismatch is deferred only for an incomplete refund of an exchange that names no
		// customer.
		return reason, wait && reason == ledger.ReasonPartialExchange && anchorOf(op) == 0
	}
	// The company parts of an exchange may be refunded only after its customer parts.
	if refundsOnlyCompanyParts(op, payment.op) && !slices.ContainsFunc(others, func(o *refOutcome) bool { return o.state == ledger.Committed && anchorOf(o.op) != 0 }) {
		return ledger.ReasonPartialExchange, wait
	}
	// No leg may be refunded by more than was paid. final stays true if op uses up all these legs.
	final := true
	for _, part := range s.keptLegs(op) {
		leg := op.RefundedLegs()[part]
		left := ledger.TransferOf(&payment.op[leg]).Amount.Big()
		left.Sub(left, amountFor(op, leg))
		for _, o := range others {
			left.Sub(left, amountFor(o.op, leg))
		}
		if left.Sign() < 0 {
			return ledger.ReasonRefundExceeded, wait
		}
		final = final && left.Sign() == 0
	}
	// After 100 refunds, a further refund must return all that is left of its legs on this shard.
	if len(others) >= 100 && !final {
		return ledger.ReasonTooManyRefunds, wait
	}
	return ledger.ReasonNone, false
}

// amountFor returns the amount that a refund pays back of one leg.
func amountFor(refund ledger.Operation, leg int) *big.Int {
	if part := slices.Index(refund.RefundedLegs(), leg); part >= 0 {
		return ledger.TransferOf(&refund[part]).Amount.Big()
	}
	return new(big.Int)
}

// anchorOf returns the first customer of an operation, reading each part's payee first, or 0.
func anchorOf(op ledger.Operation) shard.Account {
	for _, part := range op.Parts() {
		for _, a := range []shard.Account{part.Credit(), part.Debit()} {
			if !a.OfBank() {
				return a
			}
		}
	}
	return 0
}

// refundsOnlyCompanyParts reports whether payment is an exchange that involves a customer, and
// refund returns only its company parts.
func refundsOnlyCompanyParts(refund, payment ledger.Operation) bool {
	return payment.IsExchange() && anchorOf(payment) != 0 && anchorOf(refund) == 0
}

// refundMismatch returns the reason why refund does not mirror payment, or ReasonNone. It does not
// consider other refunds.
func refundMismatch(refund, payment ledger.Operation) ledger.Reason {
	_, isRefund := payment.RefundOf()
	legs, first := payment.Parts(), ledger.TransferOf(&payment[0])
	exchange, back := false, ledger.TransferOf(&refund[0])
	// The legs form two groups: company parts (true) and all others (false). A group is named if
	// the refund touches it, and short if it is not refunded exactly in full. An exchange may be
	// refunded only in whole groups.
	named, short := map[bool]bool{}, map[bool]bool{}
	for i := range legs {
		leg := ledger.TransferOf(&legs[i])
		exchange = exchange || leg.Currency != first.Currency
		company, amount := leg.Debit.OfBank() && leg.Credit.OfBank(), amountFor(refund, i)
		named[company] = named[company] || amount.Sign() > 0
		short[company] = short[company] || amount.Cmp(leg.Amount.Big()) != 0
	}
	// Refunds, holds and adjustments cannot be refunded. A payment without a customer can be
	// refunded only by records of the kind KindCompanyRefund.
	if isRefund || first.Kind == ledger.KindHold || adjusts(payment) || back.Kind != ledger.KindCompanyRefund && anchorOf(payment) == 0 {
		return ledger.ReasonNotRefundable
	}
	// Such records are routed by their UserData, which must be the payment's anchor.
	if back.Kind == ledger.KindCompanyRefund && shard.Account(back.UserData) != anchorOf(payment) {
		return ledger.ReasonBadRefund
	}
	for part, i := range refund.RefundedLegs() {
		if i >= len(legs) {
			return ledger.ReasonBadRefund
		}
		back, leg := ledger.TransferOf(&refund[part]), ledger.TransferOf(&legs[i])
		if back.Debit != leg.Credit || back.Credit != leg.Debit || back.Currency != leg.Currency {
			return ledger.ReasonBadRefund
		}
	}
	if exchange && (named[true] && short[true] || named[false] && short[false]) {
		return ledger.ReasonPartialExchange
	}
	return ledger.ReasonNone
}
