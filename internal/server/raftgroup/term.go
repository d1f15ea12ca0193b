package raftgroup

import "math"

// A term has two parts. The lower one counts elections, as in plain raft; the upper one is drawn anew whenever a server starts and no
// leader is followed. Disks that were put back to an earlier moment would else elect a leader in a term that was used before,
// and index and term would name two entries. What depends on that: the question at the start, what a follower compares, and what
// other shards remember (docs/internals/protocol.md, section 10).

// electionBits is the width of the lower part.
const electionBits = 24

// Elections returns the part of a term that people see: how many elections there were, about.
func Elections(term uint64) uint64 { return term & (1<<electionBits - 1) }

// freshTerm returns a term above the given one whose upper part nobody has used. random is any number. A step takes a millionth of the
// room that is left at most, so the terms never run out.
func freshTerm(term, random uint64) uint64 {
	upper := term >> electionBits
	left := uint64(math.MaxUint64>>electionBits) - upper
	return (upper+1+random%max(1, left>>20))<<electionBits | Elections(term)
}

// highest returns a term of which neither part is below those of two terms: so the elections that people see never go back.
func highest(a, b uint64) uint64 {
	return max(a>>electionBits, b>>electionBits)<<electionBits | max(Elections(a), Elections(b))
}
