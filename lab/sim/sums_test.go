package sim

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSeedWithSpoiledSums(t *testing.T) {
	// Only a seed with small blocks fills any.
	seed := uint64(1)
	for newHistorians(seed).scanBudget != 24 {
		seed++
	}
	faults := []string{string(faultSums), string(faultDiskCrash)}
	r := Run(Options{Seed: seed, DurationMs: shortMs, Books: true, Faults: faults}, nil)
	require.Nil(t, r.Violation, "repeat: %s --trace", r.Repeat)
	require.Positive(t, r.Counts["fault"][string(faultSums)])
	require.Positive(t, r.Counts["books"]["stored sums checked"])
}
