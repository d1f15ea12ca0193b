package sim

import (
	"math/big"
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// A freeze blocks an account's debits, its credits, or both. A cap is its maximum balance. Checking
// only net amounts would let a transfer of several parts evade them: if Alice pays 30 to a frozen
// account, which pays 30 to Bob, its net amount is 0 although money has passed through it. The
// ledger therefore also checks the individual parts, and this file has the reference model's
// version of those rules (docs/internals/protocol/controls.md).
//
// An account's owner is its name up to the first colon: "alice" in "alice:eur". A payout account is
// a company account through which money leaves the company or its currency.

// sumOfParts adds up the amounts of the parts for which selects returns true.
func sumOfParts(op ledger.Operation, selects func(ledger.Transfer) bool) *big.Int {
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
	return sumOfParts(op, func(t ledger.Transfer) bool { return t.Credit == a && s.ownerOf(t.Debit) != s.ownerOf(a) })
}

// evadesFreeze reports whether an operation moves money out of an account whose debits are frozen.
// Such an account may only have a hold captured for the hold's payee, and pay fees to company
// accounts out of what other owners pay it in the same operation. It may not cash out. Each rule
// applies from its own format level on.
func (s *refShard) evadesFreeze(op ledger.Operation, h *refEffect) bool {
	if h.forced || h.account.state&ledger.AccountNoDebits == 0 {
		return false
	}
	diverted := sumOfParts(op, func(t ledger.Transfer) bool {
		return h.hold != nil && t.Kind == ledger.KindCapture && t.Credit != h.hold.payee
	})
	pays := func(t ledger.Transfer) bool { return t.Debit == h.number && t.Kind != ledger.KindCapture }
	fees := sumOfParts(op, func(t ledger.Transfer) bool { return pays(t) && t.Credit.OfBank() })
	allowed := smallerOf(fees, s.fromOtherOwners(op, h.number))
	return s.level >= ledger.LevelCorrections && diverted.Sign() > 0 ||
		s.level >= ledger.LevelControls && sumOfParts(op, pays).Cmp(allowed) > 0 ||
		s.level >= ledger.LevelSafeguards && s.cashesOut(op, h.number)
}

// cashesOut reports whether account a pays some payout account, such as @world, more than it gets
// back from that payout account in the same operation. Captures do not count, and a refund ignores
// the marks of payout accounts.
func (s *refShard) cashesOut(op ledger.Operation, a shard.Account) bool {
	_, refund := op.RefundOf()
	for i := range s.bankAccounts() {
		company := shard.World + shard.Account(i)
		out := sumOfParts(op, func(t ledger.Transfer) bool {
			return t.Debit == a && t.Credit == company && t.Kind != ledger.KindCapture
		})
		back := sumOfParts(op, func(t ledger.Transfer) bool { return t.Debit == company && t.Credit == a })
		marked := s.chart.markedPayout(company) && !refund
		if (marked || s.chart.isPayoutAccount(company)) && out.Cmp(back) > 0 {
			return true
		}
	}
	return false
}

// evadesCreditBlock reports whether any part pays an account whose credits are frozen. In a refund,
// only the net amount counts.
func (s *refShard) evadesCreditBlock(op ledger.Operation, h *refEffect) bool {
	_, refund := op.RefundOf()
	if refund || h.forced || h.account.state&ledger.AccountNoCredits == 0 || s.level < ledger.LevelBlocks {
		return false
	}
	return sumOfParts(op, func(t ledger.Transfer) bool { return t.Credit == h.number }).Sign() > 0
}

// evadesCap reports whether a refund takes an account above its cap with money from the same owner.
// Only what other owners refund is exempt from the cap.
func (s *refShard) evadesCap(op ledger.Operation, h *refEffect) bool {
	_, refund := op.RefundOf()
	if !refund || h.forced || !h.account.limit.Set || s.level < ledger.LevelControls {
		return false
	}
	credit := new(big.Int).Sub(h.net, s.fromOtherOwners(op, h.number))
	if credit.Sign() <= 0 || credit.Cmp(h.account.room()) <= 0 {
		return false
	}
	s.reportShortage(refShortage{op.ID(), h.number, ledger.ReasonMaxBalance, amountOf(credit)})
	return true
}

// partRefusal is the last step of accountRefusal. It refuses an operation that evades a freeze or a
// cap.
func (s *refShard) partRefusal(op ledger.Operation, effects []*refEffect, settled shard.Account) (ledger.Reason, bool) {
	for _, h := range effects {
		if s.evadesFreeze(op, h) {
			return ledger.ReasonNoDebits, false
		}
	}
	for _, h := range effects {
		if s.evadesCreditBlock(op, h) {
			return ledger.ReasonNoCredits, false
		}
		if s.evadesCap(op, h) {
			return ledger.ReasonMaxBalance, h.account.preparedCount > 0 && settled != h.number
		}
	}
	return ledger.ReasonNone, false
}
