package ledger

import "raftbank/internal/planted"

// What hooks of package planted need. A normal build drops all of it but debitable and plantedEpoch.

// plantedAbort is a FINISH that rests on nothing but this shard's own word.
func (s *State) plantedAbort(p *Poison) *Finish {
	return &Finish{
		ID: p.ID, Digest: p.Digest, Reason: p.Reason,
		Facts: []ShardFact{{Shard: s.shard, Fact: FactAborted}},
	}
}

// plantedDropVote undoes the reservation of a transfer in P; false: it is not in P.
func (s *State) plantedDropVote(id TransferID) bool {
	at := s.prepared.at(id)
	if at != 0 {
		s.leave(at, -1, false)
	}
	return at != 0
}

// plantedAgain reports whether an operation with a known id is taken for a new one: a tombstone does not keep a PREPARE out, or what
// is posted is posted again.
func (r *Row) plantedAgain(cross bool) bool {
	if !cross {
		return planted.On(planted.PostedTwice) && r.State == Committed
	}
	return r.Kind == RowTombstone && (planted.On(planted.WildcardMissed) && r.Wildcard || planted.On(planted.TombstoneDropped) && !r.Wildcard)
}

// plantedForgotten reports whether a row is of a committed transfer and has 16 rows behind it.
func (s *State) plantedForgotten(r *Row, position uint64) bool {
	return r.Kind == RowCommit && s.history.Len()-position > 16
}

// plantedFinish undoes a part of finish: what an abort frees, or what a commit credits.
func (s *Sums) plantedFinish(debit bool, amount Amount, commit bool) {
	switch {
	case planted.On(planted.ReservationKept) && debit && !commit:
		s.DebitsPending = mustAdd(s.DebitsPending, amount)
	case planted.On(planted.CreditNotPosted) && !debit && commit:
		s.CreditsPosted = mustSub(s.CreditsPosted, amount)
	}
}

// debitable returns what a debit may take from an account: Spendable, unless a bug is planted.
func (a *Account) debitable() Amount {
	if planted.On(planted.ReservationIgnored) {
		wrong := *a
		wrong.DebitsPending = Amount{}
		return wrong.Spendable()
	}
	return a.Spendable()
}

// plantedEpoch is the epoch of a vote.
func (s *State) plantedEpoch() uint32 {
	if planted.On(planted.AuditOldEpoch) && s.audit.epoch > 0 {
		return s.audit.epoch - 1
	}
	return s.audit.epoch
}
