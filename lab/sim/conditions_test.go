package sim

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/skip"
)

// Sixteen callers race to read and pay on one account, under faults and splits. The checkers require
// that each condition held at its commit point, and that the callers all finish.
func TestSeedsWithConditions(t *testing.T) {
	skip.Slow(t)
	totals := Counts{}
	for seed := range uint64(3) {
		r := Run(Options{Seed: seed, DurationMs: shortMs, Shards: 2, Splits: seed > 0, Conditions: true}, nil)
		require.Nil(t, r.Violation, "repeat: %s --trace", r.Repeat)
		totals.Add(r.Counts)
	}
	for _, what := range []string{"committed within a shard", "committed between shards", "failed", "gave way", "callers that finished"} {
		require.NotZero(t, totals["conditions"][what], "%s; all counts: %v", what, totals["conditions"])
	}
}
