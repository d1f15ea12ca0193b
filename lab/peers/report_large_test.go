package main

import (
	"reflect"
	"slices"
	"testing"
	"time"
)

func TestBackupTimings(t *testing.T) {
	log := `{"time":"2026-01-01T00:00:10Z","msg":"took the first backup","took":10000000000}
{"time":"2026-01-01T00:01:01Z","msg":"backup failed; retrying until it succeeds","err":"no leader"}
not JSON
`
	began := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	got := backupTimings(log, time.Minute, began, began.Add(150*time.Second))
	want := timings{Seconds: []float64{10}, Unfinished: 90, Failures: []string{"no leader"}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got.longest() != 90 {
		t.Errorf("the longest backup took %v s, want the 90 s of the unfinished one", got.longest())
	}
}

// TestLargeSections runs the sections at a tiny size, with this version in place of the release.
// They check statements, reports and conservation themselves. No time or rate is judged.
func TestLargeSections(t *testing.T) {
	s := smallSitting(t)
	wantRows := map[string][]int{ // of each table
		"large":           {len(busyRows)},
		"large-costs":     {2, 3},
		"large-steady":    {len(busyRows)},
		"large-failover":  {2},
		"large-reads":     {6},
		"large-statement": {5},
		"large-audits":    {2},
	}
	for _, x := range sections {
		if wantRows[x.name] == nil || testing.Short() && x.name != "large" {
			continue
		}
		s.Tables = nil
		if err := s.measure(t.Context(), []section{x}); err != nil {
			t.Fatal(err)
		}
		var rows []int
		for _, table := range s.Tables {
			rows = append(rows, len(table.Rows))
		}
		if !slices.Equal(rows, wantRows[x.name]) {
			t.Errorf("the tables of %s have %v rows, want %v", x.name, rows, wantRows[x.name])
		}
	}
}
