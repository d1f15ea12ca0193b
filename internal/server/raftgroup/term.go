package raftgroup

import "math"

// A term has two parts. The lower bits count elections, as in plain Raft. The upper bits are raised
// by a random amount whenever a voter starts and does not find a majority that follows a leader.
// Without that, servers whose disks were rolled back could elect a leader in a term that was used
// before, and one index and term would identify two different entries.
//
// The detection of lost data compares entries by index and term, and so depends on this: in the
// probes of a starting server, in a follower's check of its leader, and in what other shards record
// about this one (docs/internals/protocol/lost-data.md).

// electionBits is the width of the lower part.
const electionBits = 24

// Elections returns the lower part of a term, which is roughly the number of elections so far. Only
// this part is shown to users.
func Elections(term uint64) uint64 { return term & (1<<electionBits - 1) }

// freshTerm returns a higher term with a random upper part, which is very unlikely to have been
// used before. random may be any number. Each call uses at most a millionth of the remaining range,
// so the terms do not run out.
func freshTerm(term, random uint64) uint64 {
	upper := term >> electionBits
	left := uint64(math.MaxUint64>>electionBits) - upper
	return (upper+1+random%max(1, left>>20))<<electionBits | Elections(term)
}

// mergeTerms returns the maximum of two terms, taken separately for each part, so that the election
// count that users see never decreases.
func mergeTerms(a, b uint64) uint64 {
	return max(a>>electionBits, b>>electionBits)<<electionBits | max(Elections(a), Elections(b))
}
