package sim

import (
	"flag"
	"testing"

	"raftbank/lab/fixtures/skip"
)

var slowDiskHandoversWanted = flag.Int("slow-disk-handovers", 2, "after how many handovers TestSeedsWithSlowDisks ends")

// No checker may fail while leaders hand over, either because of a slow disk or to a preferred
// leader. Seeds run until both kinds of handover have happened.
func TestSeedsWithSlowDisks(t *testing.T) {
	skip.Slow(t)
	faults := []string{string(faultSlowDisk), string(faultKill), string(faultReset), string(faultDuplicate)}
	want := *slowDiskHandoversWanted
	totals := Counts{}
	for seed := uint64(0); int(totals["bank"][slowDiskHandovers]) < want || totals["bank"][spreadingHandovers] == 0; seed++ {
		if seed == 10*uint64(want) {
			t.Fatalf("too few handovers in %d seeds: %v; want at least %d from a slow disk and 1 to a preferred leader", seed, totals["bank"], want)
		}
		r := Run(Options{Seed: seed, DurationMs: 2 * shortMs, Splits: seed%2 == 1, Faults: faults}, nil)
		totals.Add(r.Counts)
		if v := r.Violation; v != nil {
			t.Fatalf("seed %d: %s at %d ms: %s\nrepeat: %s --trace", seed, v.Check, v.AtMs, v.Text, r.Repeat)
		}
	}
}
