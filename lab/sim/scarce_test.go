package sim

import (
	"flag"
	"testing"
)

var scarceSeeds = flag.Uint64("scarce-seeds", 2, "how many seeds TestSeedsWithScarceDisksAndMemory runs at least")

// No checker may fail when servers are short of disk space and memory, on top of all other faults.
func TestSeedsWithScarceDisksAndMemory(t *testing.T) {
	var all []string
	for _, f := range Faults() {
		all = append(all, f.Name)
	}
	totals := Counts{}
	reached := func() bool { return totals["fault"][string(faultScarce)] > 0 && totals["bank"][refusedForMemory] > 0 }
	// Which seeds reach the limits changes with any change of timing.
	for seed := uint64(0); seed < *scarceSeeds || !reached() && seed < 50; seed++ {
		r := Run(Options{Seed: seed, DurationMs: shortMs, Splits: seed%2 == 1, Faults: all}, nil)
		totals.Add(r.Counts)
		if v := r.Violation; v != nil {
			t.Errorf("seed %d: %s at %d ms: %s\nrepeat: %s --trace", seed, v.Check, v.AtMs, v.Text, r.Repeat)
		}
	}
	if !reached() {
		t.Errorf("no disk was nearly full, or nothing was refused for lack of memory: %+v", totals)
	}
	t.Log(totals["fault"][string(faultScarce)], "full disks,", totals["bank"][refusedForMemory], "refusals")
}
