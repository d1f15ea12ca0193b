package replica

import (
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// acceptRestricted is acceptTransfers for a request m whose token may debit company accounts only in
// refunds (the "refund" right). The check can refuse the whole request, so no item is admitted
// before its rows have been read.
func (r *Replica) acceptRestricted(request transferRequest, cmd ledger.Command, m wire.Message) {
	if !r.leading(request.call) {
		return
	}
	var old prereads
	for item, op := range r.state.ScreenOperations(cmd.Records) {
		if slices.ContainsFunc(op.Parts(), func(part ledger.Record) bool { return part.Accounts()[0].OfBank() }) {
			old = r.addPreread(old, item, func(p *ledger.Prefetch) {
				p.Operation(op)
				p.Refunded(op)
			})
		}
	}
	r.afterReads(request.call, m, old, func() {
		request.unchecked = old.damaged()
		allowed := false
		r.state.WithPrefetched(old.fetched(), func() { allowed = r.mayDebit(request, cmd.Records) })
		if allowed {
			r.acceptTransfers(request, cmd)
		}
	})
}

// mayDebit rejects a request and returns false if an operation debits a company account for which
// the "refund" right is not enough. An id that the shard already knows passes, because it gets its
// recorded outcome and moves no more money.
func (r *Replica) mayDebit(request transferRequest, records []ledger.Record) bool {
	c := request.call
	if !r.leading(c) {
		return false
	}
	if !r.Group.OwnTermApplied() { // the chart may have changed
		r.busy(c, "the new leader is still applying its log")
		return false
	}
	for it := range itemsOf(&ledger.Command{Records: records}) {
		if request.unchecked.failure(it.number) != nil {
			continue // it is never proposed
		}
		op := it.op
		what := forbiddenDebit(r.state, op)
		if what == "" {
			continue
		}
		if _, known := r.state.Lookup(op.ID()); !known {
			why := fmt.Sprintf("transfer %s: the right refund cannot pay from %s; that requires the right accounts", op.ID(), what)
			r.answers.refuse(c, wire.StatusBadRequest, wire.CodeMissingRight, why)
			return false
		}
	}
	return true
}

// forbiddenDebit returns "" if the "refund" right allows all debits of op. Otherwise it describes
// the forbidden account, for an error message. For each part of op, the checks that need the
// original payment are made only by the keeper, the shard that tracks the refunds of that part.
// Only the keeper is sure to have the payment, and no refund commits without its vote.
func forbiddenDebit(s *ledger.State, op ledger.Operation) string {
	chart, kept := s.Chart(), ledger.Operation(nil)
	route, _ := s.Route(op)
	for i, part := range op.Parts() {
		switch from := part.Accounts()[0]; {
		case !from.OfBank():
		case !chart.Refundable(from):
			return "@world, @fx, an asset account, an account without a type or one that is set to not refundable"
		case i < ledger.MaxParts && route.Side(i, true) == s.Shard():
			kept = append(kept, part)
		}
	}
	if kept == nil {
		return ""
	}
	id, _ := op.RefundOf()
	payment, _ := s.Lookup(id)
	// Refuse a refund of an unknown payment. The payment may be in the log but not applied yet. The
	// refund would then be applied after it, and could succeed although the PassedOn check below
	// never ran.
	if !payment.HasRecord {
		return "a company account for a payment that the cluster does not have"
	}
	for i := range kept {
		if chart.PassedOn(payment.Operation(), kept[i].Debit()) {
			return "a company account that passed money on to one that is not refundable"
		}
	}
	return ""
}
