package sim

import "testing"

func TestSeedsWithSlowJobs(t *testing.T) {
	faults := []string{string(faultSlowJobs), string(faultStrand), string(faultKill), string(faultReset)}
	totals := Counts{}
	for seed := range uint64(3) {
		r := Run(Options{Seed: seed, DurationMs: shortMs, Faults: faults}, nil)
		totals.Add(r.Counts)
		if v := r.Violation; v != nil {
			t.Errorf("seed %d: %s at %d ms: %s\nrepeat: %s --trace", seed, v.Check, v.AtMs, v.Text, r.Repeat)
		}
	}
	if totals["fault"][string(faultSlowJobs)] == 0 {
		t.Error("no job was slow")
	}
	t.Log(totals["fault"], totals["past"])
}
