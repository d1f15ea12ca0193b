package scenes

import (
	"slices"

	"raftbank/internal/core/shard"
)

// rivalTerms tells apart the terms of a cluster that users see as one number. Servers that start
// together each raise the hidden part of their term (see raftgroup.Elections), so two of them can win
// what looks like the same term. The lower one keeps its number, and the next becomes "2b".
type rivalTerms struct {
	topology *shard.Topology
	led      map[shownTerm][]uint64 // the whole terms that had a leader, in ascending order
}

type shownTerm struct {
	cluster string
	number  uint64
}

// newRivalTerms finds the terms that have a leader in a state, or in the events that follow it.
func newRivalTerms(t *shard.Topology, state servers, events []event) rivalTerms {
	r := rivalTerms{topology: t, led: map[shownTerm][]uint64{}}
	for _, s := range state {
		r.add(s)
	}
	for i := range events {
		e := &events[i]
		r.add(Server{Server: e.Server, Role: e.State.Role, Term: e.State.Term, wholeTerm: e.State.WholeTerm})
	}
	return r
}

func (r rivalTerms) add(s Server) {
	if s.Role != "leader" {
		return
	}
	term := shownTerm{clusterOf(r.topology, s.Server), s.Term}
	if at, known := slices.BinarySearch(r.led[term], s.wholeTerm); !known {
		r.led[term] = slices.Insert(r.led[term], at, s.wholeTerm)
	}
}

// hasLeader reports whether a server's term has a leader.
func (r rivalTerms) hasLeader(s Server) bool { return r.rank(s) >= 0 }

func (r rivalTerms) rank(s Server) int {
	return slices.Index(r.led[shownTerm{clusterOf(r.topology, s.Server), s.Term}], s.wholeTerm)
}

// suffix returns the letter that follows the number of a server's term, or "".
func (r rivalTerms) suffix(s Server) string {
	rank := r.rank(s)
	if rank < 1 {
		return ""
	}
	return string(rune('a' + rank))
}

// mark sets the TermSuffix of some servers, and returns them.
func (r rivalTerms) mark(list []Server) []Server {
	for i := range list {
		list[i].TermSuffix = r.suffix(list[i])
	}
	return list
}
