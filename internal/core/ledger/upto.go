package ledger

import (
	"fmt"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// A hold with FlagUpTo sets aside as much of its amount as is available. The record in its RowHold
// has the granted amount, so every reader sees an ordinary hold. The requested amount is in
// Row.Available.

// codeGranted is the code of a granted hold's record. It distinguishes that record from a request
// that asks for exactly the granted amount.
const codeGranted = 1

func (r *Record) upTo() bool { return Flags(r[62])&FlagUpTo != 0 }

// UpTo reports whether the operation is a hold of up to an amount.
func (o Operation) UpTo() bool { return o[0].upTo() }

// submitUpTo applies a request with an unused id. A refusal records the request itself.
func (s *State) submitUpTo(request Operation, settled shard.Account) Result {
	payer := request[0].Debit()
	if home, _ := s.placement.table.Shard(payer); home != s.shard {
		return Result{Code: ResultNoEffect}
	}
	s.endExpiredHolds(payer)
	if TransferOf(&request[0]).Code != 0 {
		return s.refuse(request, nil, refusal{reason: ReasonBadFlags})
	}
	op, postings, no := s.grant(request, s.holdClock(s.timeNs))
	partial := no.reason == ReasonNone && op[0].amount() != request[0].amount()
	// A prepared credit may already have been reported as committed, as in submitAll.
	mustWait := partial && settled == 0 || no.lacksFunds() && settled != payer
	switch {
	case mustWait && s.busy(payer):
		invariant.Sometimes("ledger: deferred a hold of up to an amount")
		return Result{Code: ResultDefer, Reason: ReasonInsufficientFunds, Account: payer}
	case no.reason != ReasonNone:
		return s.refuse(request, nil, no)
	}
	return s.post(op, postings, s.audit.epoch)
}

// grant returns the hold that a request gets now, and the results of postings and decide for it.
func (s *State) grant(request Operation, now int64) (Operation, []posting, refusal) {
	amount := request[0].amount()
	if a, _ := s.Account(request[0].Debit()); !a.Spendable().IsZero() { // otherwise decide refuses it
		amount = smaller(amount, a.Spendable())
	}
	op := request.WithAmount(amount)
	op[0][codeOffset] = codeGranted
	route, _ := s.Route(op)
	postings := s.postings(op, &route)
	postings[0].requested = request[0].amount()
	return op, postings, s.decide(postings, now)
}

// asRequested turns a granted hold back into its request.
func (o Operation) asRequested(amount Amount) Operation {
	o = o.WithAmount(amount)
	o[0][codeOffset] = 0
	return o
}

// Requested returns the amount that was asked for if the row places a hold with FlagUpTo, and
// otherwise zero.
func (r *Row) Requested() Amount {
	if r.Kind != RowHold {
		return Amount{}
	}
	return r.Available
}

// grants reports whether r is the hold that was granted for the request with a digest. requested is
// Row.Requested of r's row. The request matches with or without text, which changes FlagLinked,
// because a client cannot itself compare its request with the granted record.
func (r *Record) grants(requested Amount, digest *Digest) bool {
	if requested.IsZero() {
		return false
	}
	request := Operation{*r}.asRequested(requested)[0]
	other := request
	other[62] ^= byte(FlagLinked)
	return DigestOf(request) == *digest || DigestOf(other) == *digest
}

// grant repeats a RowHold with FlagUpTo, and works out its amount again.
func (p *Replay) grant(granted Operation, r *Row) error {
	op, postings, no := p.state.grant(granted.asRequested(r.Requested()), noExpiry)
	if no.reason != ReasonNone {
		return fmt.Errorf("%s was granted, but should have been refused: account %s, %s", op.ID(), no.account, no.reason)
	}
	p.state.post(op, postings, r.Epoch)
	return nil
}
