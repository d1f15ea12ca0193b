package ledger

import (
	"encoding/binary"
	"slices"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// A transfer with FlagAll moves all funds that its payer has available. It has two forms
// (docs/internals/protocol/controls.md, "Transferring everything available"):
//
//   - The request has the amount 0, and goes to the payer's shard alone.
//   - That shard fills in the amount, and posts or prepares the result, the fixed form. All shards
//     treat it as an ordinary transfer. It keeps FlagAll only so that the payer's shard can
//     recognise a retry of the request.

// SettledOnce is the value of Command.Settled for a request that has already waited for the
// transfers prepared on its payer, and must not wait for newer ones. Its value is @world, which
// never lacks funds, so it cannot turn a deferral for lack of funds into a refusal.
const SettledOnce = shard.World

func (r *Record) all() bool { return Flags(r[62])&FlagAll != 0 }

// AwaitsAmount reports whether the operation is a request to transfer everything available.
func (o Operation) AwaitsAmount() bool { return o[0].all() && o[0].amount().IsZero() }

// WithAmount returns a copy of the operation with another amount in its first part.
func (o Operation) WithAmount(amount Amount) Operation {
	o = slices.Clone(o)
	binary.LittleEndian.PutUint64(o[0][32:], amount.Lo)
	binary.LittleEndian.PutUint64(o[0][40:], amount.Hi)
	return o
}

// Request returns the operation as a client first sent it. The result differs from o only if o is
// the fixed form of a transfer with FlagAll.
func (o Operation) Request() Operation {
	if !o[0].all() {
		return o
	}
	return o.WithAmount(Amount{})
}

// Eventual returns o with a placeholder amount if o still awaits its amount. Routing the result
// gives the participants that the fixed form will have.
func (o Operation) Eventual() Operation {
	if !o.AwaitsAmount() {
		return o
	}
	return o.WithAmount(Units(1))
}

// available returns the value of Result.Available. For a refusal, that is what the account could
// spend. For an accepted operation with FlagAll or FlagUpTo, it is the amount that the shard chose.
func (r *Row) available() Amount {
	if (r.Record.all() || r.Record.upTo()) && r.State != Aborted {
		return r.Record.amount()
	}
	return r.Available
}

// ownFunds returns what an account can pay in one transfer without using its credit line.
func ownFunds(a *Account) Amount {
	funds, ok := a.Spendable().Sub(a.CreditLine)
	switch {
	case !ok:
		return Amount{}
	case funds.Cmp(MaxMoved) > 0:
		return MaxMoved
	}
	return funds
}

// submitAll applies a request with FlagAll and an unused id on its payer's shard. A refusal records
// the request with the amount 0, so only an accepted transfer ever has an amount.
func (s *State) submitAll(request Operation, settled shard.Account) Result {
	payer, amount := request[0].Debit(), Amount{}
	if home, _ := s.placement.table.Shard(payer); home != s.shard || s.marks.Level < LevelFacts {
		return Result{Code: ResultNoEffect}
	}
	s.endExpiredHolds(payer)
	if s.locked(request) {
		return s.refuse(request, nil, refusal{reason: ReasonPeriodLocked})
	}
	if slot := s.accounts.Find(payer, 0); slot != accounts.NoSlot {
		amount = ownFunds(&s.accounts.At(slot).Account)
	}
	op := request.Eventual() // without funds, the other refusals still take precedence
	if !amount.IsZero() {
		op = request.WithAmount(amount)
	}
	route, _ := Route(s.placement.table, op)
	postings := s.postings(op, &route)
	no := s.decide(postings, s.holdClock(s.timeNs))
	if (no.reason == ReasonNone || no.reason == ReasonMaxBalance) && amount.IsZero() {
		no = refusal{reason: ReasonInsufficientFunds, account: payer}
	}
	// A credit that is prepared on the payer may already have been reported as committed, so the
	// amount must include it. The request therefore waits for the payer's prepared transfers first.
	// Waiting for the payee's cap comes second, because afterwards settled is no longer 0.
	funded := no.reason == ReasonNone || no.reason == ReasonMaxBalance
	mustWait := funded && settled == 0 || no.lacksFunds() && settled != payer
	switch {
	case mustWait && s.busy(payer):
		invariant.Sometimes("ledger: deferred a transfer of everything available")
		return Result{Code: ResultDefer, Reason: ReasonInsufficientFunds, Account: payer}
	case s.capMustWait(&no, settled):
		return Result{Code: ResultDefer, Reason: no.reason, Account: no.account}
	case no.reason != ReasonNone:
		return s.refuse(request, nil, refusal{reason: no.reason, account: no.account})
	case route.Cross():
		return s.prepare(op, postings, &node{digest: op.Digest(), peer: route.peerOf(s.shard)}, s.newVote(s.audit.epoch))
	}
	return s.post(op, postings, s.audit.epoch)
}

// isFixedFormOf reports whether the record is the fixed form of the request with a digest.
func (r *Record) isFixedFormOf(digest *Digest) bool {
	return r.all() && Operation{*r}.Request().Digest() == *digest
}

// Matches reports whether the outcome is about the content with a digest.
func (o *Outcome) Matches(digest Digest) bool {
	own := o.Digest
	if o.HasRecord {
		own = o.Operation().Digest()
	}
	return o.Wildcard || own == digest || o.Record.isFixedFormOf(&digest) || o.Record.grants(o.requested, &digest)
}
