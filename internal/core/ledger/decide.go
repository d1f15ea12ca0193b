package ledger

import (
	"cmp"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// submit applies one operation. If digest is nil, all its accounts are on this shard and it is
// posted at once. Otherwise it gets this shard's vote, which never changes
// (docs/internals/protocol/invariants.md, V1). settled is Command.Settled.
//
// ResultNoEffect and ResultDefer write no row for the operation, so an unused id stays unused.
func (s *State) submit(op Operation, digest *Digest, settled shard.Account) Result {
	if s.genesis == nil {
		return Result{Code: ResultNoEffect}
	}
	if reason := Check(op); reason != ReasonNone {
		return Result{Code: ResultNoEffect, Reason: reason}
	}
	if s.marks.Level < LevelNames && op.Terms() != (Terms{}) {
		return Result{Code: ResultNoEffect, Reason: ReasonBadFlags} // as a replica of an earlier release decides
	}
	if s.marks.Level < Level && op.Level() > max(s.marks.Level, LevelNames) {
		return Result{Code: ResultNoEffect, Reason: ReasonBadFlags}
	}
	if op.EndsHold() {
		return s.endHold(&op[0], s.marks.Level >= LevelFacts)
	}
	if op[0].kind() == KindExtend {
		return s.extendHold(&op[0], s.holdClock(s.timeNs))
	}
	if row, ok := s.known(op.ID()); ok {
		return s.answerContent(row, op, digest)
	}
	if op.AwaitsAmount() {
		return s.submitAll(op, settled)
	}
	if op.UpTo() {
		return s.submitUpTo(op, settled)
	}
	if op.AdjustsHold() {
		return s.submitAdjustment(op, settled)
	}
	locked := s.locked(op)
	if digest == nil && !locked {
		if result, posted := s.postPlain(op); posted {
			return result
		}
	}
	route, _ := Route(s.placement.table, op) // decide reports an account that no shard has
	if reason := route.RefusalAt(s.marks.Level); reason != ReasonNone {
		return Result{Code: ResultNoEffect, Reason: reason}
	}
	postings := s.postings(op, &route)
	no := s.decide(postings, s.holdClock(s.timeNs))
	if s.misrouted(&route, digest != nil, no.reason) {
		return Result{Code: ResultNoEffect}
	}
	if locked {
		return s.refuse(op, digest, refusal{reason: ReasonPeriodLocked})
	}
	if no.reason == ReasonNone {
		no = s.decideControls(op, postings)
	}
	if route.VotesLast(s.shard) && !no.namesBadAccount() {
		unmet, wait := s.decideConditions(op, digest != nil, settled)
		if wait {
			invariant.Sometimes("ledger: deferred a conditional payment")
			return Result{Code: ResultDefer, Reason: unmet.reason, Account: unmet.account}
		}
		no = cmp.Or(unmet, no)
	}
	if payment, ok := op.RefundOf(); ok {
		if s.marks.Level < LevelFacts {
			return Result{Code: ResultNoEffect, Reason: ReasonBadFlags}
		}
		// A refusal by a keeper (refundtally.go) takes precedence: more funds would not help a
		// refund that does not fit its payment.
		if unfit, wait := s.decideRefund(op, payment, &route); wait && settled != SettledFor(unfit.reason) {
			invariant.Sometimes("ledger: deferred a refund")
			return Result{Code: ResultDefer, Reason: unfit.reason, Account: unfit.account, Available: unfit.available}
		} else if unfit.reason != ReasonNone {
			no = unfit
		}
	}
	if no.dependsOnHolds() && s.endExpiredHolds(no.account) {
		return s.submit(op, digest, settled) // at most once for each payer
	}
	if s.capMustWait(&no, settled) {
		return Result{Code: ResultDefer, Reason: no.reason, Account: no.account}
	}
	if no.lacksFunds() && settled != no.account && s.busy(no.account) {
		// A prepared operation may still free or bring funds (docs/internals/protocol/refusals.md).
		invariant.Sometimes("ledger: deferred a refusal")
		return Result{Code: ResultDefer, Reason: no.reason, Account: no.account, Available: no.available}
	}

	switch {
	case no.reason != ReasonNone:
		return s.refuse(op, digest, no)
	case digest != nil:
		return s.prepare(op, postings, &node{digest: *digest, peer: route.peerOf(s.shard)}, s.newVote(s.audit.epoch))
	}
	result := s.post(op, postings, s.audit.epoch)
	s.acting.use(0) // the hold's rows below have no actor, just as after a FINISH
	s.endIfEmptied(postings)
	s.lowerLinkedHold(op)
	return result
}

// refusal says why an operation is aborted. With ReasonNone it is accepted.
type refusal struct {
	reason    Reason
	account   shard.Account
	available Amount // what the account or the hold has, if that is too little
}

// decide lists every reason for which this shard aborts an operation, in order of precedence, and
// returns the first that applies. It changes nothing. now comes from holdClock.
//
// Results are replicated and stored, so a change of these rules or their order needs a format level.
func (s *State) decide(postings []posting, now int64) refusal {
	for i := range postings {
		if p := &postings[i]; p.missing {
			return refusal{reason: ReasonNoAccount, account: p.account}
		}
	}
	for i := range postings {
		if p := &postings[i]; p.slot != accounts.NoSlot && s.accounts.At(p.slot).Currency != p.currency {
			return refusal{reason: ReasonBadCurrency, account: p.account}
		}
	}
	for i := range postings {
		p := &postings[i]
		if p.slot == accounts.NoSlot {
			continue // an unused share of a company account allows everything
		}
		// A capture is not a debit here: its money was set aside while the account allowed that.
		switch state := s.accounts.At(p.slot).State; {
		case state == AccountClosed:
			return refusal{reason: ReasonAccountClosed, account: p.account}
		case p.forced:
		case state&AccountNoDebits != 0 && !p.spends().IsZero():
			return refusal{reason: ReasonNoDebits, account: p.account}
		case state&AccountNoCredits != 0 && p.receives():
			return refusal{reason: ReasonNoCredits, account: p.account}
		}
	}
	for i := range postings {
		p := &postings[i]
		if p.slot == accounts.NoSlot {
			continue
		}
		if !p.captured.IsZero() {
			h := s.holds.get(s.holds.placedBy(p.holdRow))
			switch {
			case h.Payer != p.account: // also if there is no such hold
				return refusal{reason: ReasonNoHold, account: p.account}
			case h.End <= now:
				return refusal{reason: ReasonNoHold, account: p.account}
			case p.captured.Cmp(h.unreserved()) > 0:
				return refusal{reason: ReasonHoldExceeded, account: p.account, available: h.unreserved()}
			}
		}
		switch a, placesHold := s.accounts.At(p.slot), !p.held.IsZero(); {
		case placesHold && p.expiry <= now:
			return refusal{reason: ReasonNoHold, account: p.account}
		case placesHold && s.holds.of(p.slot).count == MaxHolds:
			return refusal{reason: ReasonFull, account: p.account}
		case !p.overdraw && !p.spends().IsZero() && p.spends().Cmp(a.Spendable()) > 0:
			return refusal{reason: ReasonInsufficientFunds, account: p.account, available: a.Spendable()}
		case !a.HasRoom(p.debit || placesHold, p.amount.WideAdd(p.held)):
			return refusal{reason: ReasonOverflow, account: p.account}
		}
	}
	return s.decideCaps(postings)
}

// lacksFunds reports whether more money could turn the refusal into an acceptance.
func (n *refusal) lacksFunds() bool {
	return n.reason == ReasonInsufficientFunds || n.reason == ReasonHoldExceeded
}

// namesBadAccount reports whether the operation was refused because an account is missing or has
// another currency.
func (n *refusal) namesBadAccount() bool {
	return n.reason == ReasonNoAccount || n.reason == ReasonBadCurrency
}

// misrouted reports whether an operation came to the wrong shard, or in the wrong kind of command.
// A PREPARE that names a missing account may have no other participant, and is still refused.
func (s *State) misrouted(route *Routing, prepare bool, reason Reason) bool {
	here := route.Has(s.shard)
	elsewhere := route.Cross() || !here && len(route.Shards()) > 0
	if !prepare {
		return elsewhere
	}
	return !here || !elsewhere && reason != ReasonNoAccount
}

// busy reports whether an operation is prepared on a customer's account.
func (s *State) busy(a shard.Account) bool {
	slot := s.accounts.Find(a, 0)
	return slot != accounts.NoSlot && s.accounts.At(slot).Prepared.Head != 0
}
