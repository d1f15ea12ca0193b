package search

import "raftbank/internal/core/ledger"

// actorTerm returns the term of an actor's name (Via or By). The term is outside the lists of
// words, so an erasure does not remove its postings.
func actorTerm(name string) term {
	hash := wordTerm(hashWord(name))
	return newTerm(actorLists+hash.list()%actorListCount, hash.tag())
}

// actorMark is a segment's last posting of an actor. As in paymentList, a posting covers markRows
// rows, so a batch of payments by one actor needs few postings.
type actorMark struct {
	actor ledger.Actor
	end   uint64 // the row after those that the posting covers
}

// postActor indexes the operation at a row under its actor, if it has one.
func (s *segment) postActor(a ledger.Actor, row uint64) {
	if a.Via == "" || a == s.lastActor.actor && row < s.lastActor.end {
		return
	}
	s.lastActor = actorMark{a, row + markRows}
	s.queue(actorTerm(a.Via), row)
	if a.By != "" {
		s.queue(actorTerm(a.By), row)
	}
}
