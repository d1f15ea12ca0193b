package sim

import "testing"

// TestSeedsWithRot is a smoke test. CI runs more and longer seeds with raftlab sim.
func TestSeedsWithRot(t *testing.T) {
	totals := Counts{}
	for seed := range uint64(3) {
		r := Run(Options{Seed: seed, DurationMs: shortMs, Splits: seed == 2, Rot: true}, nil)
		totals.Add(r.Counts)
		if v := r.Violation; v != nil {
			t.Errorf("seed %d: %s at %d ms: %s\nrepeat: %s --trace", seed, v.Check, v.AtMs, v.Text, r.Repeat)
		}
	}
	if totals["rot"]["all replicas damaged at once"] == 0 {
		t.Errorf("no shard was damaged on all replicas: %+v", totals["rot"])
	}
}
