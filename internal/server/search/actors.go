package search

import "raftbank/internal/core/ledger"

// actorTerm returns the term of one of an actor's names. It is not among the lists of words, so an
// erasure keeps it.
func actorTerm(name string) term {
	hash := wordTerm(hashWord(name))
	return newTerm(actorLists+hash.list()%actorListCount, hash.tag())
}

// actorMark is a segment's last posting of an actor. As in paymentList, a posting stands for
// markRows rows, so a batch needs few.
type actorMark struct {
	actor ledger.Actor
	end   uint64 // of the rows that it stands for
}

// postActor records that the operation at a row has an actor, if it has one.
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
