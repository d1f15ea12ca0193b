package ledger

import (
	"container/heap"

	"raftbank/internal/support/invariant"
)

// This file decides when a hold ends, other than by a release: its expiry can be moved to a later
// time, and it ends by itself once all of it is captured. Both rules apply from LevelFacts on.

// endHasExpiry is the Code of a record in a RowHoldEnd whose UserData is the hold's final expiry.
// Rows written below LevelFacts lack it; the expiry of those holds is in the row that placed them.
const endHasExpiry = 1

func checkExtend(r *Record) Reason {
	if r.data() == 0 || r.data() > MaxHoldEnd {
		return ReasonNoHold
	}
	return checkEnd(r)
}

// extendHold moves a hold's expiry to the time in r. The expiry never moves back, so a delayed or
// repeated request changes nothing. A hold whose expiry has passed stays expired: its payee may
// already have been refused a capture.
func (s *State) extendHold(r *Record) Result {
	at, end := s.holds.find(r.ID()), int64(r.data())
	h := s.holds.get(at)
	switch {
	case at == 0 || h.Payer != r.Debit():
		return Result{Code: ResultNoEffect, Reason: ReasonNoHold}
	case end == h.End || end < h.End:
		return Result{Code: ResultChanged}
	case s.pastEnd(h.End, s.timeNs):
		return Result{Code: ResultNoEffect, Reason: ReasonNoHold}
	}
	// An extension sets the money aside for longer, which needs the same permission as a new hold.
	if reason := s.accounts.slot(int(h.slot)).State.refuses(&effect{held: h.Amount}); reason != ReasonNone {
		return Result{Code: ResultNoEffect, Reason: reason, Account: h.Payer}
	}
	invariant.Sometimes("ledger: extended a hold")
	s.accounts.touch(int(h.slot))
	h.End = end
	s.holds.due[h.due].end = s.dueAt(h)
	heap.Fix(&s.holds, int(h.due))
	s.row = Row{Kind: RowExtend, State: Committed, Epoch: s.audit.epoch, Prev: h.Row + 1}
	s.record(Operation{Transfer{
		ID: h.ID, Debit: h.Payer, Credit: h.Payee, Amount: h.Rest, UserData: r.data(), Currency: h.Currency, Kind: KindExtend,
	}.Record()}, false)
	s.accounts.changed(int(h.slot))
	return Result{Code: ResultChanged}
}

// endEmptied ends the hold whose rest the current item has captured. It runs after the item and not
// as part of the capture, so a replay finds the end as a row of its own, like a release.
func (s *State) endEmptied() {
	h := s.holds.get(s.holds.emptied)
	s.holds.emptied = 0
	if s.marks.Level >= LevelFacts {
		r := Transfer{ID: h.ID, Debit: h.Payer, Kind: KindRelease}.Record()
		s.endHold(&r, s.marks.Level >= LevelFacts)
	}
}

// dueAt returns the Unix second at which the leader should end a hold; 0 means at once.
func (s *State) dueAt(h *hold) int64 {
	if h.Rest.IsZero() && s.marks.Level >= LevelFacts {
		return 0
	}
	return h.End
}

// scheduleEmptyHolds makes the holds due that were emptied below LevelFacts or by a restore. The
// leader releases them in portions, since one entry that ended them all would have no bound.
func (s *State) scheduleEmptyHolds() {
	for i := range s.holds.due {
		d := &s.holds.due[i]
		d.end = s.dueAt(s.holds.get(d.at))
	}
	heap.Init(&s.holds)
}
