package raftgroup

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
)

// A fresh term is higher than all known terms and preserves the count of elections. Terms must not
// overflow within 50 million starts, even if each takes the largest possible step.
func TestFreshTermsIncreaseWithoutOverflow(t *testing.T) {
	old := uint64(5)<<electionBits | 7
	stale := uint64(2)<<electionBits | 9
	seen := map[uint64]bool{}

	// Each random number gives another term.
	for random := range uint64(100) {
		got := freshTerm(mergeTerms(old, stale), random*977)
		require.Greater(t, got>>electionBits, old>>electionBits, "term %x", got)
		require.Equal(t, uint64(9), Elections(got), "term %x", got)
		require.False(t, seen[got], "term %x", got)
		seen[got] = true
	}

	// This loop is too hot for require.
	term := uint64(0)
	for range 50 << 20 {
		next := freshTerm(term, math.MaxUint64)
		if next <= term {
			t.Fatalf("after %x: %x, want a higher term", term, next)
		}
		term = next
	}
}
