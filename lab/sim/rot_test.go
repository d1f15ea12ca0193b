package sim

import (
	"testing"

	"raftbank/lab/fixtures/skip"
)

// No checker may fail while the history is damaged, even on all replicas of a shard at once. This
// is a smoke test: CI runs more and longer seeds with raftlab sim.
func TestSeedsWithRot(t *testing.T) {
	skip.Slow(t)
	totals := Counts{}
	damagedAll := func() bool { return totals["rot"]["all replicas damaged at once"] > 0 }
	// Any change of timing changes what a seed does, so try up to 30 seeds until all replicas of a
	// shard have been damaged at once.
	for seed := uint64(0); seed < 3 || seed < 30 && !damagedAll(); seed++ {
		r := Run(Options{Seed: seed, DurationMs: shortMs, Splits: seed == 2, Rot: true}, nil)
		totals.Add(r.Counts)
		if v := r.Violation; v != nil {
			t.Errorf("seed %d: %s at %d ms: %s\nrepeat: %s --trace", seed, v.Check, v.AtMs, v.Text, r.Repeat)
		}
	}
	if !damagedAll() {
		t.Errorf("no shard was damaged on all replicas: %+v", totals["rot"])
	}
}
