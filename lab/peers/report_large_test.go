package main

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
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
// They check conservation themselves. No time or rate is judged.
func TestLargeSections(t *testing.T) {
	s := smallSitting(t)
	for _, x := range sections {
		if !strings.HasPrefix(x.name, "large") || testing.Short() && x.name != "large" {
			continue
		}
		s.Tables = nil
		require.NoError(t, s.measure(t.Context(), []section{x}))
		require.Len(t, s.Tables, 1, x.name)
		require.Len(t, s.Tables[0].Rows, len(busyRows), x.name)
	}
}
