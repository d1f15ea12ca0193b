package sim

import (
	"encoding/binary"
	"math/big"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// This file has the reference model's rules for card payments. A card payment begins as a hold, say
// of 200 for a hotel, and the final amount arrives later.
//
//   - An adjustment increases or decreases the hold, under an id of its own.
//   - A partial approval is a hold of up to an amount: if only 120 is available, 120 is held.
//   - A forced operation skips the checks of funds, freezes and caps (maximum balances).
//   - A forced capture, or clearing, is a forced transfer that names a hold. It is booked even if
//     the hold is gone. A clearing of 150 lowers the hold to 50, or ends it if ReleaseRest is set.
//
// refbank.go explains holds, deferring and the argument settled. The design is in
// docs/internals/protocol/holds.md and controls.md.

// forces reports whether op has ledger.FlagForce. Byte 62 of a record contains the flags.
func forces(op ledger.Operation) bool { return op[0][62]&32 != 0 }

// adjusts reports whether op is an adjustment: an increase or a decrease of a hold.
func adjusts(op ledger.Operation) bool {
	kind := ledger.TransferOf(&op[0]).Kind
	return kind == ledger.KindIncrease || kind == ledger.KindDecrease
}

// obeysCaps reports whether maximum balances apply to all parts of an operation.
func obeysCaps(op ledger.Operation) bool {
	_, refund := op.RefundOf()
	return !refund && !forces(op)
}

func smallerOf(a, b *big.Int) *big.Int {
	if b.Cmp(a) < 0 {
		a = b
	}
	return new(big.Int).Set(a)
}

// available returns what an account can spend. The result is negative if the account is overdrawn
// beyond its credit line.
func (a *refAccount) available() *big.Int {
	left := new(big.Int).Sub(a.in, a.out)
	return left.Sub(left, a.reserved).Sub(left, a.held).Add(left, a.creditLine)
}

// room returns how much an account with a cap can still receive.
func (a *refAccount) room() *big.Int {
	left := a.limit.Max.Big()
	return left.Add(left, a.out).Sub(left, a.in).Sub(left, a.incoming)
}

// unreserved returns what is left of the hold, minus its prepared captures.
func (h *refHold) unreserved() *big.Int { return new(big.Int).Sub(h.rest, h.reserved) }

// refShortage records that an account lacked the funds for an operation, or the room under its cap.
type refShortage struct {
	id      ledger.TransferID
	account shard.Account
	reason  ledger.Reason
	need    ledger.Amount
}

// reportShortage passes a shortage to the checker at the instant at which the model finds it.
func (s *refShard) reportShortage(short refShortage) {
	if s.onShortage != nil {
		s.onShortage(short)
	}
}

// overCap returns the first effect that would take its account above its cap, or nil.
func (s *refShard) overCap(op ledger.Operation, effects []*refEffect) *refEffect {
	for _, h := range effects {
		credit := new(big.Int).Sub(h.net, h.captured)
		if obeysCaps(op) && h.account.limit.Set && credit.Sign() > 0 && credit.Cmp(h.account.room()) > 0 {
			s.reportShortage(refShortage{op.ID(), h.number, ledger.ReasonMaxBalance, amountOf(credit)})
			return h
		}
	}
	return nil
}

// applyClearing lowers or ends the hold that a committed forced capture names. It does nothing for
// other operations, or if the payer is on another shard.
func (s *refShard) applyClearing(op ledger.Operation) {
	link, linked := op.HoldLink()
	payer := s.accounts[keyOf(op[0].Debit(), 0)]
	if !linked || payer == nil {
		return
	}
	if link.ReleaseRest {
		s.cancel(link.Hold, ledger.ReasonCancelled) // if the hold has not arrived yet, it never will be placed
	}
	h, taken := s.holdLoweredBy(op, payer)
	if h == nil {
		return
	}
	// A hold with a prepared capture cannot end yet, so its expiry is moved to now instead.
	end := h.expirySeconds
	if link.ReleaseRest && h.reserved.Sign() > 0 {
		h.expirySeconds = min(end, max(1, s.timeNs/1e9))
	}
	if taken.Sign() > 0 || h.expirySeconds != end {
		s.nameActor()
		s.rows++
	}
	h.rest.Sub(h.rest, taken)
	payer.held.Sub(payer.held, taken)
	if h.rest.Sign() == 0 || link.ReleaseRest && h.reserved.Sign() == 0 {
		s.removeHold(h)
	}
}

// holdLoweredBy returns the hold of a that the forced capture op would lower now, and the least
// amount by which it would. It returns nil if there is no such hold.
func (s *refShard) holdLoweredBy(op ledger.Operation, a *refAccount) (*refHold, *big.Int) {
	link, _ := op.HoldLink()
	h := s.holds[link.Hold]
	if h == nil || h.payer != a || h.payerNumber != op[0].Debit() {
		return nil, nil
	}
	return h, smallerOf(op[0].Amount().Big(), h.unreserved())
}

// removeHold ends a hold, and makes the rest of it available to the payer again.
func (s *refShard) removeHold(h *refHold) {
	h.payer.held.Sub(h.payer.held, h.rest)
	delete(s.holds, h.id)
	s.ids[h.id].ended = true
	s.nameActor()
	s.rows++
}

// adjust models an increase or a decrease of a hold, under an unused id.
func (s *refShard) adjust(op ledger.Operation, settled shard.Account) verdict {
	t := ledger.TransferOf(&op[0])
	if home, _ := s.smap.Shard(t.Debit); home != s.id {
		return verdict{code: ledger.ResultNoEffect}
	}
	var h *refHold
	for _, other := range s.holds { // order does not matter: rows are unique
		// An adjustment's UserData is the position of its hold's row plus 1. The accounts and the
		// currency must match too.
		if other.row+1 == t.UserData && other.payerNumber == t.Debit && other.payee == t.Credit && other.payer.currency == t.Currency {
			h = other
		}
	}
	o := &refOutcome{state: ledger.Aborted, hasRecord: true, op: op, digest: op.Digest(), epoch: s.epoch}
	by := t.Amount.Big()
	switch {
	case h == nil || s.timeNs/1e9 >= h.expirySeconds || h.rest.Sign() == 0:
		o.reason = ledger.ReasonNoHold
	case t.Kind == ledger.KindDecrease:
		if h.reserved.Sign() > 0 && by.Cmp(h.unreserved()) > 0 {
			return verdict{code: ledger.ResultDefer, reason: ledger.ReasonHoldExceeded}
		}
		by.Neg(smallerOf(by, h.rest))
	case forces(op): // a forced increase skips the checks below
	case h.payer.state&ledger.AccountNoDebits != 0:
		o.reason = ledger.ReasonNoDebits
	case by.Cmp(h.payer.available()) > 0:
		s.endExpired(h.payer)
		if by.Cmp(h.payer.available()) <= 0 {
			break
		}
		o.reason = ledger.ReasonInsufficientFunds
		s.reportShortage(refShortage{t.ID, t.Debit, o.reason, t.Amount})
		if h.payer.preparedCount > 0 && settled != t.Debit {
			return verdict{code: ledger.ResultDefer, reason: o.reason}
		}
	}
	s.recordOutcome(t.ID, o)
	if o.reason != ledger.ReasonNone {
		return o.verdictFor(true)
	}
	o.state = ledger.Committed
	o.applied = amountOf(new(big.Int).Abs(by))
	for _, sum := range []*big.Int{h.amount, h.rest, h.payer.held} {
		sum.Add(sum, by)
	}
	s.nameActor()
	s.rows++ // the row with the hold's new amounts
	if h.rest.Sign() == 0 {
		s.removeHold(h)
	}
	return o.verdictFor(true)
}

// submitUpTo models a partial approval under an unused id. It places an ordinary hold of the
// requested or the available amount, whichever is less. If nothing is available, it tries to hold
// one unit, so that the ordinary rules find the reason for the refusal.
func (s *refShard) submitUpTo(request ledger.Operation, settled shard.Account) verdict {
	t := ledger.TransferOf(&request[0])
	t.UpTo = false
	s.endExpired(s.accounts[keyOf(t.Debit, 0)])
	if a := s.accounts[keyOf(t.Debit, 0)]; a != nil && a.available().Cmp(t.Amount.Big()) < 0 {
		t.Amount = ledger.Units(uint64(max(1, a.available().Int64())))
		// Before granting less than was requested, defer once if prepared transfers could add
		// funds. That is pointless if the account may not pay, or if the expiry (UserData) has
		// passed.
		allowed := a.state != ledger.AccountClosed && a.state&ledger.AccountNoDebits == 0 && s.timeNs/1e9 < int64(t.UserData)
		if allowed && a.available().Sign() > 0 && a.preparedCount > 0 && settled == 0 {
			// Later items of the entry may leave the account without even one unit.
			s.reportShortage(refShortage{t.ID, t.Debit, ledger.ReasonInsufficientFunds, ledger.Units(1)})
			return verdict{code: ledger.ResultDefer, reason: ledger.ReasonInsufficientFunds}
		}
	}
	v := s.submit(ledger.Link(append(ledger.Operation{t.Record()}, request[1:]...)...), false, settled)
	if o := s.ids[t.ID]; o != nil {
		o.op, o.digest = request, request.Digest()
		o.applied = t.Amount
	}
	return v
}

// decodeCap decodes a cap: a 128-bit amount whose top bit is set if the account has a cap.
func decodeCap(b []byte) ledger.Cap {
	low, high := binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[8:])
	return ledger.Cap{Max: ledger.Amount{Lo: low, Hi: high &^ (1 << 63)}, Set: high>>63 == 1}
}

// unwrapCap returns the change that a ChangeCap wraps, and its cap. It returns any other change as
// it is, with a nil cap.
func unwrapCap(c ledger.Change) (ledger.Change, *ledger.Cap) {
	if c.Kind() != ledger.ChangeCap {
		return c, nil
	}
	return c[17:], new(decodeCap(c[1:]))
}

// freeze models ChangeFreeze, which may add restrictions to an account, but may never lift a
// restriction or close the account.
func (s *refShard) freeze(c ledger.Change) verdict {
	le := binary.LittleEndian
	v := ledger.Settings{Account: shard.Account(le.Uint64(c[1:])), Version: le.Uint32(c[9:]), State: ledger.AccountState(c[13])}
	old := ledger.AccountOpen
	if a := s.accounts[keyOf(v.Account, 0)]; a != nil {
		old, v.CreditLine = a.state, amountOf(a.creditLine)
	}
	// The new state must block all that the old state did. AccountFrozen blocks debits and credits.
	keepsBlocks := old == ledger.AccountOpen || old == v.State || old != ledger.AccountClosed && v.State == ledger.AccountFrozen
	if !keepsBlocks || v.State == ledger.AccountOpen || v.State == ledger.AccountClosed {
		return verdict{code: ledger.ResultNoEffect, reason: ledger.ReasonSettings}
	}
	return s.change(v.Change())
}
