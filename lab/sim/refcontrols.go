package sim

import (
	"math/big"
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// The rules that compare freezes and caps with single parts, written down once more for the
// reference model.

// flow returns the sum of the parts that a function selects.
func flow(op ledger.Operation, selects func(ledger.Transfer) bool) *big.Int {
	sum := new(big.Int)
	for i := range op.Parts() {
		if t := ledger.TransferOf(&op[i]); selects(t) {
			sum.Add(sum, t.Amount.Big())
		}
	}
	return sum
}

// ownerOf returns the owner of a named account of this shard, and otherwise the account's number.
func (s *refShard) ownerOf(a shard.Account) string {
	for name, number := range s.names { // order does not matter: numbers are unique
		if number == a {
			return strings.Split(name, ":")[0]
		}
	}
	return "#" + a.String()
}

// fromOtherOwners returns what an account of this shard receives from other owners.
func (s *refShard) fromOtherOwners(op ledger.Operation, a shard.Account) *big.Int {
	return flow(op, func(t ledger.Transfer) bool { return t.Credit == a && s.ownerOf(t.Debit) != s.ownerOf(a) })
}

// evadesFreeze reports whether an account that may not pay has a part that it must not have.
func (s *refShard) evadesFreeze(op ledger.Operation, h *refShare) bool {
	if h.forced || h.account.state&ledger.AccountNoDebits == 0 {
		return false
	}
	diverted := flow(op, func(t ledger.Transfer) bool {
		return h.hold != nil && t.Kind == ledger.KindCapture && t.Credit != h.hold.payee
	})
	pays := func(t ledger.Transfer) bool { return t.Debit == h.number && t.Kind != ledger.KindCapture }
	fees := flow(op, func(t ledger.Transfer) bool { return pays(t) && t.Credit.OfBank() })
	allowed := smallerOf(fees, s.fromOtherOwners(op, h.number))
	return s.level >= ledger.LevelCorrections && diverted.Sign() > 0 ||
		s.level >= ledger.LevelControls && flow(op, pays).Cmp(allowed) > 0 ||
		s.level >= ledger.LevelSafeguards && s.cashesOut(op, h.number)
}

// cashesOut reports whether an account's parts pay a payout account more than that pays back.
func (s *refShard) cashesOut(op ledger.Operation, a shard.Account) bool {
	for i := range s.bankAccounts() {
		company := shard.World + shard.Account(i)
		out := flow(op, func(t ledger.Transfer) bool {
			return t.Debit == a && t.Credit == company && t.Kind != ledger.KindCapture
		})
		back := flow(op, func(t ledger.Transfer) bool { return t.Debit == company && t.Credit == a })
		if s.chart.isPayoutAccount(company) && out.Cmp(back) > 0 {
			return true
		}
	}
	return false
}

// evadesCap reports whether the owner's own parts of a refund take an account above its cap.
func (s *refShard) evadesCap(op ledger.Operation, h *refShare) bool {
	_, refund := op.RefundOf()
	if !refund || h.forced || !h.account.limit.Set || s.level < ledger.LevelControls {
		return false
	}
	credit := new(big.Int).Sub(h.net, s.fromOtherOwners(op, h.number))
	if credit.Sign() <= 0 || credit.Cmp(h.account.room()) <= 0 {
		return false
	}
	s.lacks(refShortage{op.ID(), h.number, ledger.ReasonMaxBalance, amountOf(credit)})
	return true
}

// refusesParts is the last step of refusesShares.
func (s *refShard) refusesParts(op ledger.Operation, shares []*refShare, settled shard.Account) (ledger.Reason, bool) {
	for _, h := range shares {
		if s.evadesFreeze(op, h) {
			return ledger.ReasonNoDebits, false
		}
	}
	for _, h := range shares {
		if s.evadesCap(op, h) {
			return ledger.ReasonMaxBalance, h.account.pending > 0 && settled != h.number
		}
	}
	return ledger.ReasonNone, false
}
