package ledger

import (
	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// An adjustment increases or decreases a hold (docs/internals/protocol/holds.md). It has an id of
// its own, names its hold by row as a capture does, and is decided by the payer's shard alone. If
// it is accepted, it writes:
//
//   - a RowAdjust with the request as it came, so that retries are answered like any other;
//   - a RowResize under the hold's id, with the hold as it now is (holdrows.go);
//   - the hold's end, if nothing is left.

// AdjustsHold reports whether the operation increases or decreases a hold.
func (o Operation) AdjustsHold() bool { return o[0].adjusts() }

func (r *Record) adjusts() bool { return r.kind() == KindIncrease || r.kind() == KindDecrease }

func checkAdjustment(r *Record) Reason {
	if r.data() == 0 || r.Debit().OfBank() {
		return ReasonNoHold
	}
	return checkTransfer(r)
}

// submitAdjustment applies an adjustment with an unused id. settled is as in submit.
func (s *State) submitAdjustment(op Operation, settled shard.Account) Result {
	r := &op[0]
	if home, _ := s.placement.table.Shard(r.Debit()); home != s.shard {
		return Result{Code: ResultNoEffect}
	}
	h, no := s.decideAdjustment(r, s.holdClock(s.timeNs))
	if no.dependsOnHolds() && s.endExpiredHolds(no.account) {
		h, no = s.decideAdjustment(r, s.holdClock(s.timeNs))
	}
	awaitsCaptures := no.reason == ReasonHoldExceeded
	awaitsFunds := no.reason == ReasonInsufficientFunds && settled != no.account && s.busy(no.account)
	if awaitsCaptures || awaitsFunds {
		invariant.Sometimes("ledger: deferred an adjustment")
		return Result{Code: ResultDefer, Reason: no.reason, Account: no.account, Available: no.available}
	}
	if no.reason != ReasonNone {
		return s.refuse(op, nil, no)
	}
	result := s.adjust(op, h)
	if h.Rest.IsZero() {
		release := Transfer{ID: h.ID, Debit: h.Payer, Kind: KindRelease}.Record()
		s.endHold(&release, true)
	}
	return result
}

// decideAdjustment is like decide, for an adjustment, and also returns the hold. ReasonHoldExceeded
// always defers the adjustment and is never recorded: it means that the amount of a decrease
// depends on the outcomes of prepared captures.
func (s *State) decideAdjustment(r *Record, now int64) (*hold, refusal) {
	h := s.holds.get(s.holds.placedBy(r.data() - 1))
	no := refusal{account: r.Debit()}
	named := h.Payer == r.Debit() && h.Payee == r.Credit() && h.Currency == r.currency()
	if !named || h.End <= now || h.Rest.IsZero() {
		no.reason = ReasonNoHold
		return h, no
	}
	switch a := s.accounts.At(int(h.slot)); {
	case r.kind() == KindDecrease:
		if smaller(r.amount(), h.Rest).Cmp(h.unreserved()) > 0 {
			no.reason = ReasonHoldExceeded
		}
	case a.State == AccountClosed:
		no.reason = ReasonAccountClosed
	case !r.Forced() && a.State&AccountNoDebits != 0:
		no.reason = ReasonNoDebits
	case !r.Forced() && r.amount().Cmp(a.Spendable()) > 0:
		no.reason, no.available = ReasonInsufficientFunds, a.Spendable()
	case !a.HasRoom(true, r.amount()) || h.Amount.WideAdd(r.amount()).Cmp(MaxMoved) > 0:
		no.reason = ReasonOverflow
	}
	return h, no
}

// adjust carries out an accepted adjustment, except for the end of its hold.
func (s *State) adjust(op Operation, h *hold) Result {
	r := &op[0]
	applied, change := r.amount(), Amount.MustAdd
	if r.kind() == KindDecrease {
		applied, change = smaller(applied, h.Rest), Amount.MustSub
	}
	payer := posting{slot: int(h.slot), overdraw: r.Forced()}
	a := s.accounts.Edit(payer.slot)
	a.Held = change(a.Held, applied)
	h.Rest = change(h.Rest, applied)
	h.Amount = change(h.Amount, applied)
	s.checkFloor(&payer)

	row := s.newRow(RowAdjust, Committed, s.audit.epoch)
	row.Available = applied
	s.write(row, op, []posting{payer})
	result := row.result()
	s.writeResize(h, r.kind())
	return result
}

func smaller(a, b Amount) Amount {
	if a.Cmp(b) < 0 {
		return a
	}
	return b
}
