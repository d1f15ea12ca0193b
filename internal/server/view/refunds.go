package view

import (
	public "raftbank/api"
	"raftbank/internal/api"
	"raftbank/internal/core/ledger"
)

// Refunds returns the refunds of a payment that this shard knows, and what is left of the legs that
// it keeps.
func (v *View) Refunds(id ledger.TransferID, strong bool) *api.Refunds {
	here := v.State.Shard()
	o, _ := v.State.Lookup(id)
	out := &api.Refunds{
		Shard: int(here), Freshness: v.freshness(strong), Level: v.State.Marks().Level, State: o.State.String(),
		Legs: []api.RefundLeg{}, Refunds: []api.Refund{},
	}
	if !o.HasRecord {
		return out
	}
	payment := o.Operation()
	refundable := payment.Refundable()
	out.Refusal, out.RefundOf, out.Exchange = reasonText(refundable), refundOf(payment), payment.IsExchange()
	route, _ := v.State.Route(payment)
	for _, s := range route.Shards() {
		out.Participants = append(out.Participants, int(s))
	}
	var refunded, pending [ledger.MaxParts]ledger.Amount
	for _, r := range v.State.RefundsOf(id) {
		sums := &refunded
		if r.Row.State == ledger.Prepared {
			sums = &pending
		}
		for i, leg := range r.Operation.RefundedLegs() {
			sums[leg] = sums[leg].WideAdd(ledger.TransferOf(&r.Operation[i]).Amount)
		}
		out.Refunds = append(out.Refunds, api.Refund{
			ID: r.Operation.ID().String(), State: r.Row.State.String(), TimeNs: r.Row.DateNs(), Text: v.State.TextOf(&r.Row),
			Parts: partTexts(r.Operation.Parts()), Legs: legNumbers(r.Operation), TextAt: int(v.State.TextAt(&r.Row)),
			EffectiveDate: public.DateOf(r.Operation.Terms().Day), Overdraw: r.Operation.Terms().Overdraw,
		})
	}
	for i, part := range partTexts(payment.Parts()) {
		leg := api.RefundLeg{Part: part}
		if refundable == ledger.ReasonNone && payment.LegRefundable(i) {
			leg.Keeper = int(route.Side(i, false))
		}
		if leg.Kept = leg.Keeper == int(here); leg.Kept {
			left := ledger.Remaining(ledger.TransferOf(&payment[i]).Amount, refunded[i])
			leg.Refunded, leg.Pending, leg.Left = refunded[i].String(), pending[i].String(), left.String()
		}
		out.Legs = append(out.Legs, leg)
	}
	return out
}

// refundOf returns the id of the payment that an operation refunds, or "" if it is not a refund.
func refundOf(op ledger.Operation) string {
	if payment, ok := op.RefundOf(); ok {
		return payment.String()
	}
	return ""
}

// legNumbers returns the legs that a refund mirrors, numbered from 1.
func legNumbers(op ledger.Operation) []int {
	legs := op.RefundedLegs()
	for i := range legs {
		legs[i]++
	}
	return legs
}
