package sim

import (
	"encoding/binary"
	"math/big"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// This file has the reference model's rules for what operations and changes do to accounts (see
// refmodel.go and docs/internals/protocol/data-model.md). It uses these terms:
//
//   - An operation is everything that is submitted under one id. A transfer has one or more parts,
//     each of which moves an amount from a debit account to a credit account.
//   - Funds are checked against the net effect on an account. If Alice pays 30 in one part and
//     receives 20 in another, she needs 10. A yes vote reserves the 10, and the commit posts it.
//   - A hold sets money aside in the payer's account until it is released or expires. A capture is
//     a transfer that is paid from a hold (docs/internals/protocol/holds.md).
//   - A company account, such as @fees, may be negative without limit. Each shard keeps its own
//     share of the balance. In the code, these are the "bank" accounts (OfBank).
//
// A shard defers an operation, instead of refusing it, if prepared transfers could still make it
// succeed. Suppose that Bob has 0 and a prepared credit of 30, and pays 20. The shard records
// nothing. Its leader tries to finish the prepared transfers, and proposes the payment again. If
// Bob really lacked the funds, the new entry names his account as settled, which permits the
// refusal. That is the argument settled in the model (docs/internals/protocol/refusals.md).

// refSide is the debit or the credit side of one part of an operation.
type refSide struct {
	ledger.Transfer
	debit   bool
	home    shard.ID // the shard that applies this side, or 0 if there is none
	account shard.Account
}

// sides lists the debit and then the credit side of each part. Placing, changing or ending a hold
// does not affect the payee, so those operations have only a debit side.
func (s *refShard) sides(op ledger.Operation) []refSide {
	var out []refSide
	customer := shard.ID(0) // the shard of the operation's first customer account
	for i := range op.Parts() {
		t := ledger.TransferOf(&op[i])
		for _, a := range []shard.Account{t.Debit, t.Credit} {
			if id, ok := s.smap.Shard(a); ok && customer == 0 {
				customer = id
			}
		}
	}
	for i := range op.Parts() {
		t := ledger.TransferOf(&op[i])
		for _, debit := range []bool{true, false} {
			a, other := t.Debit, t.Credit
			if !debit {
				a, other = other, a
				if t.Kind == ledger.KindHold || t.Kind == ledger.KindRelease || t.Kind == ledger.KindExpire || t.Kind == ledger.KindExtend || adjusts(op) {
					continue
				}
			}
			// Every shard has a share of each company account. Use the shard of the part's
			// customer, or else of the operation's first customer, or else the first shard. A
			// company refund names its payment's customer in UserData.
			home, _ := s.smap.Shard(a)
			switch {
			case a.OfBank() && !other.OfBank():
				home, _ = s.smap.Shard(other)
			case a.OfBank() && t.Kind == ledger.KindCompanyRefund && t.UserData != 0:
				home, _ = s.smap.Shard(shard.Account(t.UserData))
			case a.OfBank() && t.Kind != ledger.KindCompanyRefund && customer != 0:
				home = customer
			case a.OfBank():
				home = s.smap.First()
			}
			out = append(out, refSide{t, debit, home, a})
		}
	}
	return out
}

// refEffect is the combined effect of an operation on one account of this shard.
type refEffect struct {
	number              shard.Account
	account             *refAccount
	net, held, captured *big.Int // net is positive for a credit, and excludes the captured amount
	hold                *refHold // the hold that is captured, or nil
	expirySeconds       uint64   // the expiry of a new hold, in Unix seconds
	overdraw, forced    bool     // overdraw skips the check of funds; forced skips freezes and caps
}

// effects adds up what an operation does to each account of this shard. mine and others count the
// sides on this shard and on other shards. reason is set if an account does not exist or has
// another currency. A company account's share in a currency is created on first use.
func (s *refShard) effects(op ledger.Operation) (effects []*refEffect, mine, others int, reason ledger.Reason) {
	for _, side := range s.sides(op) {
		switch {
		case side.home != 0 && side.home != s.id:
			others++
			if s.lacksBankAccount(side.account) {
				reason = ledger.ReasonNoAccount
			}
			continue
		case side.home == s.id:
			mine++
		}
		key := keyOf(side.account, side.Currency)
		a := s.accounts[key]
		if a == nil && side.home == s.id && side.account.OfBank() && !s.lacksBankAccount(side.account) {
			a = newRefAccount(side.Currency)
			a.bank = true
			s.accounts[key] = a
		}
		switch {
		case a == nil:
			reason = ledger.ReasonNoAccount
			continue
		case a.currency != side.Currency && reason == ledger.ReasonNone:
			reason = ledger.ReasonBadCurrency
		}
		var effect *refEffect
		for _, h := range effects {
			if h.account == a {
				effect = h
			}
		}
		if effect == nil {
			effect = &refEffect{number: side.account, account: a, net: new(big.Int), held: new(big.Int), captured: new(big.Int), forced: forces(op)}
			effect.overdraw = overdraws(op) || forces(op) && !side.All
			effects = append(effects, effect)
		}
		amount := side.Amount.Big()
		switch {
		case !side.debit:
			effect.net.Add(effect.net, amount)
		case side.Kind == ledger.KindHold:
			effect.held, effect.expirySeconds = amount, side.UserData // a hold's UserData is its expiry
		case side.Kind == ledger.KindCapture:
			// A capture's UserData is the position of its hold's row plus 1.
			effect.captured = amount
			for _, h := range s.holds { // order does not matter: rows are unique
				if h.row == side.UserData-1 && h.payer == a {
					effect.hold = h
				}
			}
		default:
			effect.net.Sub(effect.net, amount)
		}
	}
	return effects, mine, others, reason
}

// amountRefusal checks that the effect fits its hold and the account's funds, and that no total
// overflows. It returns the reason for a refusal, if any, and whether finishing the account's
// prepared transfers could remove that reason.
func (h *refEffect) amountRefusal(timeNs int64) (reason ledger.Reason, wait bool) {
	a, highest := h.account, ledger.MaxAmount.Big()
	// leaves is what the effect takes from the available funds: a new hold plus a net debit.
	leaves := new(big.Int).Set(h.held)
	if h.net.Sign() < 0 {
		leaves.Sub(leaves, h.net)
	}
	if h.held.Sign() > 0 && timeNs/1e9 >= int64(h.expirySeconds) {
		return ledger.ReasonNoHold, false
	}
	if h.captured.Sign() > 0 {
		if h.hold == nil || timeNs/1e9 >= h.hold.expirySeconds {
			return ledger.ReasonNoHold, false
		}
		if h.hold.unreserved().Cmp(h.captured) < 0 {
			return ledger.ReasonHoldExceeded, a.preparedCount > 0
		}
	}
	if !a.bank && !h.overdraw && leaves.Sign() > 0 && a.available().Cmp(leaves) < 0 {
		return ledger.ReasonInsufficientFunds, a.preparedCount > 0
	}
	out := new(big.Int).Add(a.out, a.reserved)
	out.Add(out, a.held).Add(out, leaves)
	if leaves.Sign() > 0 && out.Cmp(highest) > 0 {
		return ledger.ReasonOverflow, false
	}
	if in := new(big.Int).Add(a.in, a.incoming); h.net.Sign() > 0 && in.Add(in, h.net).Cmp(highest) > 0 {
		return ledger.ReasonOverflow, false
	}
	return ledger.ReasonNone, false
}

// stateRefusal returns the reason why a closed or frozen account refuses the effect, or ReasonNone.
func (h *refEffect) stateRefusal() ledger.Reason {
	switch state := h.account.state; {
	case state == ledger.AccountClosed:
		return ledger.ReasonAccountClosed
	case h.forced:
	case state&ledger.AccountNoDebits != 0 && (h.net.Sign() < 0 || h.held.Sign() > 0):
		return ledger.ReasonNoDebits
	case state&ledger.AccountNoCredits != 0 && h.net.Sign() > 0:
		return ledger.ReasonNoCredits
	}
	return ledger.ReasonNone
}

// accountRefusal returns the first reason why an account refuses an operation, and whether to defer
// the operation instead. The argument settled is an account whose prepared transfers the leader has
// already tried to finish. A refusal by that account is not deferred again.
func (s *refShard) accountRefusal(op ledger.Operation, effects []*refEffect, settled shard.Account) (ledger.Reason, bool) {
	for _, h := range effects {
		if reason := h.stateRefusal(); reason != ledger.ReasonNone {
			return reason, false
		}
	}
	for _, h := range effects {
		s.endExpiredIfShort(h)
		reason, wait := h.amountRefusal(s.timeNs)
		if reason == ledger.ReasonInsufficientFunds {
			s.reportShortage(refShortage{op.ID(), h.number, reason, amountOf(new(big.Int).Sub(h.held, h.net))})
		}
		if reason != ledger.ReasonNone {
			return reason, wait && settled != h.number
		}
	}
	if h := s.overCap(op, effects); h != nil {
		return ledger.ReasonMaxBalance, h.account.preparedCount > 0 && settled != h.number
	}
	return s.partRefusal(op, effects, settled)
}

// submit applies one operation of a TRANSFER, or of a PREPARE if cross is set.
func (s *refShard) submit(op ledger.Operation, cross bool, settled shard.Account) verdict {
	if reason := ledger.Check(op); !s.opened || reason != ledger.ReasonNone {
		return verdict{code: ledger.ResultNoEffect, reason: reason}
	}
	if k := ledger.TransferOf(&op[0]).Kind; k == ledger.KindRelease || k == ledger.KindExpire {
		return s.endHold(op, k == ledger.KindExpire)
	}
	if t := ledger.TransferOf(&op[0]); t.Kind == ledger.KindExtend {
		return s.extendHold(t)
	}
	if o := s.ids[op.ID()]; o != nil {
		return o.verdictFor(o.sameOperation(op))
	}
	// A sweep arrives without an amount, which the shard must fill in.
	if op.AwaitsAmount() {
		return s.submitSweep(op, settled)
	}
	if adjusts(op) {
		return s.adjust(op, settled)
	}
	if ledger.TransferOf(&op[0]).UpTo {
		return s.submitUpTo(op, settled)
	}
	effects, mine, others, reason := s.effects(op)
	// Ignore a misrouted operation. A TRANSFER must lie entirely on this shard. A PREPARE needs a
	// side here and a side on another shard, unless the latter is missing because an account does
	// not exist.
	if !cross && others > 0 || cross && (mine == 0 || others == 0 && reason != ledger.ReasonNoAccount) {
		return verdict{code: ledger.ResultNoEffect}
	}
	// Decide. A locked accounting period takes precedence, then the refund rules, then the
	// conditions, then the accounts' rules. After a refund was deferred, settled encodes the permitted
	// refusal, not an account.
	open := false
	if reason == ledger.ReasonNone {
		reason, open = s.conditionRefusal(op, cross, settled)
	}
	if s.inLockedPeriod(op) {
		reason = ledger.ReasonPeriodLocked
	} else if open {
		return verdict{code: ledger.ResultDefer, reason: ledger.ReasonConditionFailed}
	} else if unfit, wait := s.refundRefusal(op); wait && settled != ledger.SettledFor(unfit) {
		return verdict{code: ledger.ResultDefer, reason: unfit}
	} else if unfit != ledger.ReasonNone {
		reason = unfit
	}
	if reason == ledger.ReasonNone {
		wait := false
		if reason, wait = s.accountRefusal(op, effects, settled); wait {
			return verdict{code: ledger.ResultDefer, reason: reason}
		}
	}
	if s.onDecision != nil {
		s.onDecision(op, reason)
	}
	// Record the outcome, even a refusal. An accepted operation then reserves its amounts, and
	// posts them at once if this shard is its only participant.
	o := &refOutcome{state: ledger.Committed, hasRecord: true, op: op, digest: op.Digest(), epoch: s.epoch}
	if cross {
		o.state = ledger.Prepared
	}
	if reason != ledger.ReasonNone {
		o.state, o.reason = ledger.Aborted, reason
	}
	s.recordOutcome(op.ID(), o)
	if reason != ledger.ReasonNone {
		return o.verdictFor(true)
	}
	s.noteRefund(o)
	for _, h := range effects {
		h.account.preparedCount++
		h.reserve(1)
		if !cross {
			h.finish(true)
			s.endIfEmptied(h)
		}
		if h.held.Sign() > 0 {
			h.account.held.Add(h.account.held, h.held)
			s.holds[op.ID()] = &refHold{
				id: op.ID(), payer: h.account, payerNumber: h.number, payee: op[0].Credit(), row: o.row,
				amount: new(big.Int).Set(h.held), rest: h.held, reserved: new(big.Int), expirySeconds: int64(h.expirySeconds),
			}
		}
	}
	if !cross {
		s.applyClearing(op)
	}
	return o.verdictFor(true)
}

// reserve adds the effect to the pending amounts, or subtracts it if sign is -1.
func (h *refEffect) reserve(sign int64) {
	amount := new(big.Int).Mul(new(big.Int).Abs(h.net), big.NewInt(sign))
	if h.net.Sign() < 0 {
		h.account.reserved.Add(h.account.reserved, amount)
	} else {
		h.account.incoming.Add(h.account.incoming, amount)
	}
	if h.captured.Sign() > 0 {
		h.hold.reserved.Add(h.hold.reserved, new(big.Int).Mul(h.captured, big.NewInt(sign)))
	}
}

// finish removes the effect from the pending amounts, and posts it if commit is set.
func (h *refEffect) finish(commit bool) {
	a := h.account
	a.preparedCount--
	h.reserve(-1)
	if !commit {
		return
	}
	if h.net.Sign() < 0 {
		a.out.Sub(a.out, h.net)
	} else {
		a.in.Add(a.in, h.net)
	}
	if h.captured.Sign() > 0 {
		a.out.Add(a.out, h.captured)
		a.held.Sub(a.held, h.captured)
		h.hold.rest.Sub(h.hold.rest, h.captured)
	}
}

// finishEffects commits or aborts a prepared transfer on each of its accounts on this shard.
func (s *refShard) finishEffects(o *refOutcome, commit bool) {
	effects, _, _, _ := s.effects(o.op)
	for _, h := range effects {
		h.finish(commit)
		if commit {
			s.endIfEmptied(h)
		}
	}
}

// endHold releases or expires a hold. It defers while a capture of the hold is prepared.
func (s *refShard) endHold(op ledger.Operation, expire bool) verdict {
	t := ledger.TransferOf(&op[0])
	h := s.holds[t.ID]
	if h == nil {
		if o := s.ids[t.ID]; o != nil && o.ended {
			return o.verdictFor(ledger.TransferOf(&o.op[0]).Debit == t.Debit)
		}
		return verdict{code: ledger.ResultNoEffect, reason: ledger.ReasonNoHold}
	}
	switch {
	case h.payerNumber != t.Debit:
		return conflict
	case expire && s.timeNs/1e9 < h.expirySeconds:
		return verdict{code: ledger.ResultNoEffect}
	case h.reserved.Sign() > 0:
		return verdict{code: ledger.ResultDefer, reason: ledger.ReasonHoldExceeded}
	}
	s.removeHold(h)
	return s.ids[t.ID].verdictFor(true)
}

// change applies a change: an item that moves no money, such as opening an account. It reads the
// fields at their byte offsets, so that it does not depend on the ledger's decoder.
func (s *refShard) change(c ledger.Change) verdict {
	le, none := binary.LittleEndian, verdict{code: ledger.ResultNoEffect}
	amount := func(b []byte) *big.Int { return ledger.Amount{Lo: le.Uint64(b), Hi: le.Uint64(b[8:])}.Big() }
	if !s.opened {
		return none
	}
	c, limit := unwrapCap(c)
	switch c.Kind() {
	case ledger.ChangeFreeze:
		return s.freeze(c)
	case ledger.ChangeRevoke, ledger.ChangeRevokeName, ledger.ChangeRevokeRecordedName:
		return s.revoke(c)
	case ledger.ChangeKeys:
		s.revoked.noteKeys(c, s.timeNs/1e9)
	case ledger.ChangeLevel:
		s.level = max(s.level, le.Uint32(c[1:]))
	case ledger.ChangeConfirmDecimals, ledger.ChangeAddDecimals:
		return s.recordDecimals(c)
	case ledger.ChangeName:
		return s.nameAccount(c)
	case ledger.ChangeChart:
		return s.changeChart(c)
	case ledger.ChangeEraseMetadata:
		s.eraseCopy(c)
	case ledger.ChangeBackup:
		s.backup = max(s.backup, le.Uint32(c[1:]))
		s.markBackup(le.Uint32(c[1:]))
	case ledger.ChangeBackupCut:
		s.markBackup(le.Uint32(c[1:]))
	case ledger.ChangeRefuse:
		return s.cancel(ledger.TransferID(c[1:]), ledger.Reason(c[17]))
	case ledger.ChangeErase:
		o := s.ids[ledger.TransferID(c[1:])]
		if o == nil {
			return none
		}
		if len(o.op) > len(o.op.WithoutText()) { // an erasure writes a row only if there is text
			s.nameActor()
			s.rows++
		}
	case ledger.ChangeOpen, ledger.ChangeOpenWithMetadata:
		currency, line := shard.Currency(le.Uint32(c[1:])), amount(c[5:])
		name, metadata := openedBy(c)
		// A name may begin with a digit only from ledger.LevelFacts on.
		if name[0] <= '9' && s.level < ledger.LevelFacts {
			return verdict{code: ledger.ResultNoEffect, reason: ledger.ReasonBadName}
		}
		// The owner ("alice" in "alice:eur") is hashed to a series: a range of account numbers that
		// belongs to one shard.
		series := shard.SeriesOf(shard.OwnerOf(name))
		if home, _ := s.smap.Shard(shard.InSeries(series, 1)); home != s.id {
			return verdict{code: ledger.ResultNoEffect, reason: ledger.ReasonNoAccount}
		}
		// Opening an existing account again succeeds only with its original settings.
		if s.names[name] != 0 {
			a := s.accounts[keyOf(s.names[name], 0)]
			if a.currency != currency || a.firstCreditLine.Cmp(line) != 0 || limit != nil && *limit != a.firstLimit {
				return verdict{code: ledger.ResultConflict, reason: ledger.ReasonSettings}
			}
			break
		}
		s.lastInSeries[series]++
		number := shard.InSeries(series, s.lastInSeries[series])
		a := newRefAccount(currency)
		a.creditLine, a.firstCreditLine = line, new(big.Int).Set(line)
		if limit != nil {
			a.limit, a.firstLimit = *limit, *limit
		}
		s.names[name], s.accounts[keyOf(number, 0)] = number, a
		s.nameActor()
		s.rows += uint64(len(ledger.Operation{ledger.Record{}}.WithText(name)))
		if metadata != "" {
			s.configure(a, &metadata)
		}
	case ledger.ChangeSet, ledger.ChangeSetWithMetadata:
		var metadata *string
		if c.Kind() == ledger.ChangeSetWithMetadata {
			metadata = new(string(c[30:]))
		}
		a := s.accounts[keyOf(shard.Account(le.Uint64(c[1:])), 0)]
		version, line, state := le.Uint32(c[9:]), amount(c[13:]), ledger.AccountState(c[29])
		switch {
		case a == nil:
			return verdict{code: ledger.ResultNoEffect, reason: ledger.ReasonNoAccount}
		case a.version == version+1 && a.creditLine.Cmp(line) == 0 && a.state == state && metadata == nil && (limit == nil || *limit == a.limit):
			return verdict{code: ledger.ResultChanged} // a retry of the last change
		case a.version != version:
			return verdict{code: ledger.ResultConflict, reason: ledger.ReasonSettings}
		case a.state == ledger.AccountClosed && state != ledger.AccountClosed:
			return verdict{code: ledger.ResultConflict, reason: ledger.ReasonAccountClosed}
		// An account can be closed only if it has no balance, no pending amounts and no holds.
		case state == ledger.AccountClosed && (a.in.Cmp(a.out) != 0 || a.reserved.Sign()+a.incoming.Sign() != 0 || s.holdsOn(a)):
			return verdict{code: ledger.ResultConflict, reason: ledger.ReasonNotEmpty}
		}
		a.creditLine, a.state = line, state
		if limit != nil {
			a.limit = *limit
		}
		s.configure(a, metadata)
	}
	return verdict{code: ledger.ResultChanged}
}

// holdsOn reports whether an account is the payer of any open hold.
func (s *refShard) holdsOn(a *refAccount) bool {
	for _, h := range s.holds { // order does not matter
		if h.payer == a {
			return true
		}
	}
	return false
}
