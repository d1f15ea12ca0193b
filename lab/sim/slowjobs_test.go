package sim

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/skip"
)

// No checker may fail when the background jobs that answer queries about the past are slow.
func TestSeedsWithSlowJobs(t *testing.T) {
	skip.Slow(t)
	faults := []string{string(faultSlowJobs), string(faultStrand), string(faultReset)}
	totals := Counts{}
	for seed, left := uint64(0), 2; left > 0; seed++ {
		if h := newHistorians(seed); h.share < 0.1 || h.scanBudget != 0 {
			continue // this seed's clients would complete few queries about the past
		}
		left--
		r := Run(Options{Seed: seed, DurationMs: shortMs, Faults: faults}, nil)
		totals.Add(r.Counts)
		if v := r.Violation; v != nil {
			t.Errorf("seed %d: %s at %d ms: %s\nrepeat: %s --trace", seed, v.Check, v.AtMs, v.Text, r.Repeat)
		}
	}
	if totals["fault"][string(faultSlowJobs)] == 0 || len(totals["past"]) == 0 {
		t.Error("no job was slow, or no read of the past was answered")
	}
	if totals["bank"]["hung reads"] == 0 {
		t.Error("no read hung")
	}
	if totals["bank"]["hung reads of the search index"] == 0 {
		t.Error("no read of the search index hung")
	}
	t.Log(totals["fault"], totals["past"])
}

// No checker may fail when files are packed, erased and repaired in the middle of a job's read.
func TestSeedsWithHungReadsOfARottingHistory(t *testing.T) {
	skip.Slow(t)
	totals := Counts{}
	for seed := range uint64(3) {
		r := Run(Options{Seed: seed, DurationMs: shortMs, Faults: []string{string(faultSlowJobs), string(faultRot)}}, nil)
		require.Nil(t, r.Violation, "repeat: %s --trace", r.Repeat)
		totals.Add(r.Counts)
	}
	require.NotZero(t, totals["bank"]["jobs suspended in a read"])
	require.NotZero(t, totals["bank"]["history files packed"])
}
