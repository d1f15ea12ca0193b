package raftgroup

import (
	"math"
	"testing"
)

// A fresh term is higher than all known terms and preserves the count of elections. Terms must not
// overflow within 50 million starts, even if each takes the largest possible step.
func TestFreshTermsIncreaseWithoutOverflow(t *testing.T) {
	old := uint64(5)<<electionBits | 7
	stale := uint64(2)<<electionBits | 9
	seen := map[uint64]bool{}
	for random := range uint64(100) {
		got := freshTerm(mergeTerms(old, stale), random*977)
		if got>>electionBits <= old>>electionBits || Elections(got) != 9 || seen[got] {
			t.Fatalf("after %x and %x: %x", old, stale, got)
		}
		seen[got] = true
	}
	term := uint64(0)
	for range 50 << 20 {
		next := freshTerm(term, math.MaxUint64)
		if next <= term {
			t.Fatalf("after %x: %x, want a higher term", term, next)
		}
		term = next
	}
}
