package view

import (
	"raftbank/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// Refunds returns the refunds of a payment that this shard knows. The payment's parts are called
// legs, and each has one keeper, the shard that tracks its refunds. For the legs that this shard
// keeps, the answer also has the amount that can still be refunded.
func (v *View) Refunds(m query.ByID) (*serverapi.Refunds, error) {
	return v.refundsPage(m.ID, v.State.RefundsOf), nil
}

// refundsPage is Refunds with another source of the payment's refunds.
func (v *View) refundsPage(id ledger.TransferID, refundsOf func(ledger.TransferID) []ledger.StoredRefund) *serverapi.Refunds {
	here := v.State.Shard()
	o, _ := v.State.Lookup(id)
	out := &serverapi.Refunds{
		Shard: int(here), Freshness: v.freshness(v.Strong), Level: v.State.Marks().Level, State: o.State.String(),
		Legs: []serverapi.RefundLeg{}, Refunds: []serverapi.Refund{},
	}
	if !o.HasRecord {
		return out
	}
	payment := o.Operation()
	refundable := payment.Refundable()
	stored := paymentOf(payment)
	out.Refusal = reasonText(refundable)
	out.EffectiveDate = stored.EffectiveDate
	if o.State == ledger.Committed {
		out.CommitNs = o.DateNs
	}
	out.RefundOf = stored.RefundOf
	out.Exchange = payment.IsExchange()
	route, _ := v.State.Route(payment)
	for _, s := range route.Shards() {
		out.Participants = append(out.Participants, int(s))
	}
	var refunded, pending [ledger.MaxParts]ledger.Amount
	for _, r := range refundsOf(id) {
		sums := &refunded
		if r.Row.State == ledger.Prepared {
			sums = &pending
		}
		for i, leg := range r.Operation.RefundedLegs() {
			sums[leg] = sums[leg].WideAdd(ledger.TransferOf(&r.Operation[i]).Amount)
		}
		out.Refunds = append(out.Refunds, serverapi.Refund{
			Payment: paymentAt(v.State, &r.Row, r.Operation),
			State:   r.Row.State.String(),
			TimeNs:  r.Row.DateNs(),
			Legs:    legNumbers(r.Operation),
		})
	}
	for i, part := range stored.Parts {
		leg := serverapi.RefundLeg{Part: part}
		if refundable == ledger.ReasonNone {
			leg.Keeper = int(payment.Keeper(v.State.Table(), i))
		}
		if leg.Kept = leg.Keeper == int(here); leg.Kept {
			left := ledger.Remaining(ledger.TransferOf(&payment[i]).Amount, refunded[i])
			leg.Refunded = api.Amount(refunded[i])
			leg.Pending = api.Amount(pending[i])
			leg.Left = api.Amount(left)
		}
		out.Legs = append(out.Legs, leg)
	}
	return out
}

// legNumbers returns which parts of the original payment a refund pays back, numbered from 1.
func legNumbers(op ledger.Operation) []int {
	legs := op.RefundedLegs()
	for i := range legs {
		legs[i]++
	}
	return legs
}
