package ledger

import "raftbank/internal/core/shard"

// Each leg (part) of a payment has one keeper: the shard on which the leg was credited, and on
// which its refunds are therefore debited. For a leg between two company accounts, the keeper is
// the shard of the payment's anchor (companyrefund.go). Only the keeper knows all refunds of the
// leg, so it alone decides whether one more fits (docs/internals/protocol/refunds.md). Other
// participants treat a refund as an ordinary transfer.

// MaxPartialRefunds is how many refunds of one payment a keeper accepts with any amount. A further
// refund must take all that is left of each leg that it names on that keeper. This bounds the rows
// that Apply reads.
const MaxPartialRefunds = 100

// RefundTally is what a shard knew, at some instant, about the payment that a refund names. A leader
// that has deferred the refund adds the outcomes of the operations that were prepared then.
type RefundTally struct {
	refund  Operation
	kept    uint16 // bit i is set if this shard keeps the leg of the refund's part i
	payment Operation
	state   TransferState // of the payment
	// taken is the amount refunded of each leg, and count is the number of refunds. Both include
	// committed and prepared refunds.
	taken [MaxParts]Amount
	count int
	// customersRefunded means that a refund with a customer part has committed.
	customersRefunded bool
}

// TallyFor returns the current tally for a well-formed refund. The tally keeps refund, so the
// caller must not change it.
func (s *State) TallyFor(refund Operation) *RefundTally {
	t := &RefundTally{refund: refund}
	route, _ := s.Route(refund)
	for i := range refund.Parts() {
		t.kept |= uint16(flag(route.Side(i, true) == s.shard)) << i
	}
	id, _ := refund.RefundOf()
	if o, _ := s.Lookup(id); o.HasRecord {
		t.payment, t.state = o.Operation(), o.State
	}
	for _, other := range s.RefundsOf(id) {
		t.count++
		if other.Row.State == Committed && other.Operation.HasCustomer() {
			t.customersRefunded = true
		}
		for i, leg := range other.Operation.RefundedLegs() {
			t.taken[leg] = t.taken[leg].WideAdd(other.Operation[i].amount())
		}
	}
	return t
}

// Finish adds the outcome of an operation that PreparedAbout returned when the tally was made.
func (t *RefundTally) Finish(op Operation, end TransferState) {
	switch {
	case op.ID() == t.payment.ID():
		t.state = end
	case end != Committed:
		t.count--
		for i, leg := range op.RefundedLegs() {
			t.taken[leg] = t.taken[leg].MustSub(op[i].amount())
		}
	case op.HasCustomer():
		t.customersRefunded = true
	}
}

// Refusal returns why a keeper with this tally refuses the refund, or ReasonNone.
func (t *RefundTally) Refusal() Reason { return t.decide().reason }

// decide lists the reasons for which a keeper refuses a refund, in order of precedence. Amounts are
// compared per leg, not netted per account.
func (t *RefundTally) decide() refusal {
	if t.state != Committed {
		return refusal{reason: ReasonNoPayment}
	}
	if reason := t.refund.mirrors(t.payment); reason != ReasonNone {
		return refusal{reason: reason}
	}
	if t.payment.IsExchange() && t.payment.HasCustomer() && !t.refund.HasCustomer() && !t.customersRefunded {
		return refusal{reason: ReasonPartialExchange} // the company parts must not be refunded before the customer parts
	}
	final := true
	for i, leg := range t.refund.RefundedLegs() {
		if t.kept&(1<<i) == 0 {
			continue
		}
		part, left := &t.refund[i], Remaining(t.payment[leg].amount(), t.taken[leg])
		if part.amount().Cmp(left) > 0 {
			return refusal{reason: ReasonRefundExceeded, account: part.Debit(), available: left}
		}
		final = final && part.amount() == left
	}
	if t.count >= MaxPartialRefunds && !final {
		return refusal{reason: ReasonTooManyRefunds}
	}
	return refusal{}
}

// Remaining returns what is left of a leg after refunds. Refunds can exceed the leg only in a bank
// that was restored after it had lost data; nothing is left then.
func Remaining(paid, refunded Amount) Amount {
	if left, ok := paid.Sub(refunded); ok {
		return left
	}
	return Amount{}
}

// SettledFor returns the value of Command.Settled that lets a refund or a conditional payment be
// refused for a reason even though operations are prepared.
// Like SettledOnce, it names no account that can lack funds.
func SettledFor(reason Reason) shard.Account { return SettledOnce + shard.Account(reason) }

// DefersRefund reports whether a ResultDefer with this reason waits for a refund's payment or for its
// other refunds, and not for funds.
func (r Reason) DefersRefund() bool {
	return r == ReasonNoPayment || r == ReasonRefundExceeded || r == ReasonTooManyRefunds || r == ReasonPartialExchange
}

// decideRefund returns a keeper's refusal of a refund, if any. wait says that a prepared operation
// may still turn it into an acceptance.
func (s *State) decideRefund(op Operation, payment TransferID, route *Routing) (no refusal, wait bool) {
	if !route.Pays(s.shard) {
		return refusal{}, false
	}
	no = s.TallyFor(op).decide()
	if no.reason == ReasonPartialExchange && op.HasCustomer() {
		return no, false // only company parts can wait for the rest of an exchange
	}
	return no, no.reason.DefersRefund() && len(s.PreparedAbout(payment)) > 0
}
