package sim

import (
	"testing"

	"raftbank/lab/fixtures/skip"
)

// Runs with frequent backups must pass all checks, and must fill a shard's list of cuts, so that
// the rule for dropping cuts is tested.
func TestSeedsWithFrequentBackups(t *testing.T) {
	skip.Slow(t)
	totals := Counts{}
	for seed := range uint64(2) {
		r := Run(Options{Seed: seed, DurationMs: 3 * shortMs, Splits: seed == 1, Faults: []string{string(faultBackups), "stop"}}, nil)
		totals.Add(r.Counts)
		if v := r.Violation; v != nil {
			t.Errorf("seed %d: %s at %d ms: %s\nrepeat: %s --trace", seed, v.Check, v.AtMs, v.Text, r.Repeat)
		}
	}
	if totals["fault"][string(faultBackups)] == 0 || totals["audit"][cutsFull] == 0 {
		t.Errorf("no backup was taken, or too few to push out a cut: %+v", totals["audit"])
	}
	t.Log(totals["audit"])
}
