package sim

import (
	"flag"
	"testing"

	"raftbank/lab/fixtures/skip"
)

var keySeeds = flag.Uint64("key-seeds", 3, "how many seeds TestSeedsWithKeyChanges runs")

// No checker may fail while token keys rotate and servers restart with outdated key files.
func TestSeedsWithKeyChanges(t *testing.T) {
	skip.Slow(t)
	var faults []string
	for _, f := range []fault{faultKeyFiles, faultKill, faultPower, faultShardKill, faultBankKill, faultIsolate, faultDuplicate} {
		faults = append(faults, string(f))
	}
	totals := Counts{}
	for seed := range *keySeeds {
		r := Run(Options{Seed: seed, DurationMs: shortMs, Splits: seed%2 == 1, Faults: faults}, nil)
		totals.Add(r.Counts)
		if v := r.Violation; v != nil {
			t.Errorf("seed %d: %s at %d ms: %.500s\nrepeat: %s --trace", seed, v.Check, v.AtMs, v.Text, r.Repeat)
		}
	}
	if totals["fault"][string(faultKeyFiles)] == 0 || totals["bank"][retiredKeys] == 0 {
		t.Errorf("no server started with an old key file, or no key was retired: %+v", totals)
	}
	t.Log(totals["fault"][string(faultKeyFiles)], "old key files,", totals["bank"][retiredKeys], retiredKeys)
}
