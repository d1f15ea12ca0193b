package main

import (
	"maps"
	"strings"
	"testing"
)

func TestParseInstructions(t *testing.T) {
	const file = "desc: I1 cache: 32768 B\ncmd: speedgate 7\nevents: Ir\nfl=a.go\nfn=main.a\n10 5\n11 7\nfn=main.b[a b]\n0 30\nfl=b.go\nfn=main.a\n3 1\n"
	got, err := parseInstructions(strings.NewReader(file + "summary: 43\n"))
	want := map[string]uint64{"main.a": 13, "main.b[a b]": 30}
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
	for _, damaged := range []string{"", file, file + "summary: 44\n"} {
		if _, err := parseInstructions(strings.NewReader(damaged)); err == nil {
			t.Errorf("accepted %q; want an error", damaged)
		}
	}
}

func TestMissingBackgroundWorkFails(t *testing.T) {
	before := map[string]uint64{"checkpoint_index": 5, "history_files_packed": 5, "search_rows": 5}
	done := map[string]uint64{"checkpoint_index": 9, "history_files_packed": 9, "search_rows": 9}
	if err := checkBackgroundWork(before, done); err != nil {
		t.Error(err)
	}
	for _, name := range []string{"checkpoint_index", "history_files_packed", "search_rows", "history_files_to_pack"} {
		after := maps.Clone(done)
		after[name] = 5
		if checkBackgroundWork(before, after) == nil {
			t.Errorf("accepted %v; want an error", after)
		}
	}
	if checkSums(&workload{summed: true}, &cost{Functions: map[string]float64{"???": 48000}}) == nil {
		t.Error("accepted a count without sums")
	}
}

func TestCountOfOtherWorkFails(t *testing.T) {
	type counters = map[string]uint64
	cross := &workload{batchSize: 5, batches: 2, clusters: 2}
	idle := &workload{clusters: 1, idle: 100}
	for _, tc := range []struct {
		name          string
		w             *workload
		before, after counters
		valid         bool
	}{
		{"finished by the client", cross, counters{"finishes": 5}, counters{"finishes": 15}, true},
		{"last batch unfinished", cross, counters{"finishes": 5}, counters{"finishes": 10}, false},
		{"finished by recovery", cross, nil, counters{"finishes": 10, "inquiries": 5}, false},
		{"later checkpoints", idle, counters{"checkpoint_index": 4}, counters{"checkpoint_index": 9}, true},
		{"first checkpoint", idle, nil, counters{"checkpoint_index": 9}, false},
	} {
		if err := tc.w.checkPath(tc.before, tc.after); (err == nil) != tc.valid {
			t.Errorf("%s: got error %v, want valid = %t", tc.name, err, tc.valid)
		}
	}
}
