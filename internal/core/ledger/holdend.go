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
// already have been refused a capture. now comes from holdClock.
func (s *State) extendHold(r *Record, now int64) Result {
	at, end := s.holds.find(r.ID()), int64(r.data())
	h := s.holds.get(at)
	switch {
	case at == 0 || h.Payer != r.Debit():
		return Result{Code: ResultNoEffect, Reason: ReasonNoHold}
	case end == h.End || end < h.End:
		return Result{Code: ResultChanged}
	case h.End <= now:
		return Result{Code: ResultNoEffect, Reason: ReasonNoHold}
	}
	// An extension sets the money aside for longer, which needs the same permission as a new hold.
	switch state := s.accounts.At(int(h.slot)).State; {
	case state == AccountClosed:
		return Result{Code: ResultNoEffect, Reason: ReasonAccountClosed, Account: h.Payer}
	case state&AccountNoDebits != 0:
		return Result{Code: ResultNoEffect, Reason: ReasonNoDebits, Account: h.Payer}
	}
	invariant.Sometimes("ledger: extended a hold")
	s.accounts.Edit(int(h.slot)) // the hold is saved in its account's page
	h.End = end
	s.holds.due[h.due].end = s.dueAt(h)
	heap.Fix(&s.holds, int(h.due))
	row := s.newRow(RowExtend, Committed, s.audit.epoch)
	row.Prev, row.Resized = h.Row+1, h.Resized
	s.write(row, Operation{Transfer{
		ID: h.ID, Debit: h.Payer, Credit: h.Payee, Amount: h.Rest, UserData: r.data(), Currency: h.Currency, Kind: KindExtend,
	}.Record()}, nil)
	return Result{Code: ResultChanged}
}

// endIfEmptied ends a hold if a committed operation has captured all that was left of it. It runs
// after the commit and not as part of it, so the end has a row of its own, which Replay treats like
// a release.
func (s *State) endIfEmptied(postings []posting) {
	for i := range postings {
		if postings[i].captured.IsZero() {
			continue
		}
		if h := s.holds.capturedBy(&postings[i].effect); h.Rest.IsZero() && s.marks.Level >= LevelFacts {
			r := Transfer{ID: h.ID, Debit: h.Payer, Kind: KindRelease}.Record()
			s.endHold(&r, s.marks.Level >= LevelFacts)
		}
	}
}

// HoldEnd returns the row that ended a hold. EndedHold must have found the hold.
func (s *State) HoldEnd(id TransferID) *Row {
	row, _ := s.readEnd(id)
	return new(*row)
}

// dueAt returns the Unix second at which the leader should end a hold; 0 means at once.
func (s *State) dueAt(h *hold) int64 {
	if h.Rest.IsZero() && s.marks.Level >= LevelFacts {
		return 0
	}
	return h.End
}

// scheduleEmptyHolds makes all open holds with nothing left due at once. Such holds remain from
// captures below LevelFacts, or from a restore. The leader releases them in batches, because a
// single entry that ended them all would take unbounded time.
func (s *State) scheduleEmptyHolds() {
	for i := range s.holds.due {
		d := &s.holds.due[i]
		d.end = s.dueAt(s.holds.get(d.at))
	}
	heap.Init(&s.holds)
}
