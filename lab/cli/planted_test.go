package cli

import (
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/lab/sim"
)

const mutations = "../planted/mutations"

// failed is the report of a seed in which the checker durable has fired.
func failed(seed uint64) *sim.Report {
	v := &sim.Violation{Check: sim.CheckDurable}
	return &sim.Report{Seed: seed, Violation: v, Fired: []*sim.Violation{v}}
}

func TestSearch(t *testing.T) {
	for name, tc := range map[string]struct {
		detections, budget int
		catching, broken   []uint64 // seeds that fail with the bug, and also without it
		wantSeed, wantLast uint64   // the first detection, and the last seed that is run
		wantBudget         int
	}{
		"stops at the first detection": {1, 50, []uint64{4, 9}, nil, 4, 4, 50},
		"uses the whole budget":        {1, 4, []uint64{4}, nil, 4, 4, 4},
		"gives up after the budget":    {1, 3, []uint64{4}, nil, 0, 3, 3},
		"ignores another failure":      {1, 50, []uint64{4}, []uint64{2}, 4, 4, 50},
		"measures ten times the mean":  {3, 2000, []uint64{4, 9, 21, 22}, nil, 4, 21, 70},
		"measures with one detection":  {3, 20, []uint64{4}, nil, 4, 20, 200},
		"keeps a minimum":              {3, 2000, []uint64{1, 2, 3}, nil, 1, 3, minBudget},
	} {
		var seed, last uint64
		simulate := func(j job) (*sim.Report, error) {
			last = j.Seed
			if slices.Contains(tc.broken, j.Seed) || j.Planted != "" && slices.Contains(tc.catching, j.Seed) {
				return failed(j.Seed), nil
			}
			return &sim.Report{}, nil
		}
		h := &hunt{detections: tc.detections}
		c, err := h.search(simulate, profile{bug: "early-ack", budget: tc.budget})
		if c.report != nil {
			seed = c.report.Seed
		}
		if err != nil || seed != tc.wantSeed || last != tc.wantLast || c.budget != tc.wantBudget {
			t.Errorf("%s: caught by seed %d, ran up to %d, budget %d, error %v; want %d, %d, %d and no error", name, seed, last, c.budget, err, tc.wantSeed, tc.wantLast, tc.wantBudget)
		}
	}
}

func TestRecordKeepsOtherProfiles(t *testing.T) {
	t.Run("file", func(t *testing.T) {
		checkRecording(t, filepath.Join(t.TempDir(), "planted.txt"))
	})
	t.Run("mutations", func(t *testing.T) {
		checkRecording(t, writeMutations(t, "profile: 50 --rot"))
	})
}

// writeMutations returns a directory that declares stale-read, and early-ack with the given field.
func writeMutations(t *testing.T, field string) string {
	dir := t.TempDir()
	text := "bug 1 stale-read\nwhat: x\nbug 2 early-ack\nwhat: y\n" + field +
		"\n@ p.go\n+ planted.On(planted.StaleRead) || planted.On(planted.EarlyAck)\n"
	if err := os.WriteFile(filepath.Join(dir, "p.txt"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

func checkRecording(t *testing.T, name string) {
	rare := profile{"early-ack", 70, sim.Options{
		Seed: 7, DurationMs: 20_000, Shards: 2, Replicas: 5, Clients: 4, Faults: []string{"kill", "pause"}, Checkers: []string{"durable"},
		Splits: true, IDCheck: true, Pack: true, Rot: true, Books: true, Cards: true, Conditions: true, Actors: true,
	}}
	plain := profile{"stale-read", 30, sim.Options{DurationMs: sim.DefaultMs}}
	survivor := profile{bug: "early-ack", budget: 2000}
	for _, c := range []catch{{profile: rare, report: failed(7)}, {profile: plain, report: failed(1)}, {profile: survivor}} {
		if err := recordProfiles(name, []catch{c}); err != nil {
			t.Fatal(err)
		}
	}
	want := map[string]profile{"early-ack": rare, "stale-read": plain}
	if known, err := readProfiles(name); err != nil || !reflect.DeepEqual(known, want) {
		t.Errorf("got profiles %+v, %v; want %+v", known, err, want)
	}
	for _, got := range []sim.Options{amend(rare.options, sim.Options{}), amend(plain.options, rare.options)} {
		if !reflect.DeepEqual(got, rare.options) {
			t.Errorf("amended to %+v, want %+v", got, rare.options)
		}
	}
}

// writeFile returns the name of a temporary file with the given text.
func writeFile(t *testing.T, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	return name
}

func TestInvalidProfileNamesItsLine(t *testing.T) {
	for _, line := range []string{"early-ack", "early-ack x", "early-ack 0", "early-ack 30 splits", "early-ack 30 --nope", "early-ack 30 --faults nope"} {
		if _, err := readProfiles(writeFile(t, "# comment\n"+line)); err == nil || !strings.Contains(err.Error(), ":2: ") {
			t.Errorf("%q: got %v, want an error about line 2", line, err)
		}
	}
	if _, err := readProfiles(writeMutations(t, "profile: 30 --nope")); err == nil || !strings.Contains(err.Error(), "p.txt:3: ") {
		t.Errorf("in a mutation file: %v; want an error at p.txt:3", err)
	}
}

func TestEveryBugHasAProfileOrATest(t *testing.T) {
	known, err := readProfiles(mutations)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range simulatedBugs(known) {
		if _, ok := known[name]; !ok {
			t.Errorf("%s has neither a profile nor a package test", name)
		}
		delete(known, name)
	}
	if len(known) > 0 {
		t.Errorf("profiles of unknown bugs: %q", slices.Sorted(maps.Keys(known)))
	}
}

// A bug that survives is reported. So is a checker that catches nothing, once all bugs were planted.
func TestUncaught(t *testing.T) {
	found := []catch{{bug: "early-ack", report: failed(1)}, {bug: "stale-read"}}
	if got := uncaught(found, false); !slices.Equal(got, []string{"stale-read"}) {
		t.Errorf("uncaught = %q, want only stale-read", got)
	}
	if got := uncaught(found, true); len(got) != len(sim.Checks()) || slices.Contains(got, "checker durable") {
		t.Errorf("uncaught = %q, want the surviving bug and every checker except durable", got)
	}
}
