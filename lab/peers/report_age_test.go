package main

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestAgeSection runs the section at a tiny size. The section compares the trial balances itself.
// No time or rate is judged.
func TestAgeSection(t *testing.T) {
	s := smallSitting(t)
	s.payments = 1000
	s.large.keep = t.TempDir()
	s.age = ageOptions{ages: []int{1000, 2000}, extrapolateAbove: 2000}

	// The younger bank was kept, but cannot be opened. The older one has to be made.
	require.NoError(t, os.WriteFile(filepath.Join(s.large.keep, "age-1000"), nil, 0o600))
	require.NoError(t, s.byAge(t.Context()))

	// The failure is reported, and the other bank has every figure.
	require.Len(t, s.Failures, 1)
	require.Contains(t, s.Failures[0], "age 1000")
	require.NotEmpty(t, s.Tables[0].Rows)
	for _, row := range s.Tables[0].Rows {
		require.Equal(t, noFigure, row[1], row[0])
		require.Regexp(t, `^[\d,.]+$`, row[2], row[0])
	}

	// Only the banks are kept.
	require.DirExists(t, filepath.Join(s.large.keep, "age-2000"))
	kept, err := os.ReadDir(s.large.keep)
	require.NoError(t, err)
	require.Len(t, kept, 2)
}

func TestAgeTableExtrapolatesOnlySkippedSteps(t *testing.T) {
	results := ageResults{
		ageOptions{ages: []int{1, 10, 100}, extrapolateAbove: 10},
		map[stepAtAge]metrics{
			{"Restoring three servers", 1}:  {wallSeconds: 200, peakMemoryMiB: 100},
			{"Restoring three servers", 10}: {wallSeconds: 500, peakMemoryMiB: 110},
			{"Restoring one server", 10}:    {wallSeconds: 300},
		},
	}
	rows := results.table().Rows

	// Time is extrapolated from the highest measured age, but memory is not.
	require.Contains(t, rows, []string{"Restoring three servers: time, s", "200", "500", "5,000 (extrapolated)"})
	require.Contains(t, rows, []string{"Restoring three servers: peak memory, MiB", "100", "110", "not measured"})

	// A step that failed has no figure.
	require.Contains(t, rows, []string{"Restoring one server: time, s", noFigure, "300", noFigure})
}

// Payments on a copy must not reach the kept bank through a link.
func TestCopyBankLinksOnlyPackedHistory(t *testing.T) {
	from, to := t.TempDir(), t.TempDir()
	wantLinked := []bool{true, false, false}
	name := func(dir string, i int) string { return filepath.Join(dir, fmt.Sprintf("history-%d.seg", i)) }
	for i := range wantLinked {
		require.NoError(t, os.WriteFile(name(from, i), nil, 0o600))
	}
	require.NoError(t, os.Truncate(name(from, 1), historyFileBytes))

	// The full file that is not packed yet is copied, and so is the newest.
	require.NoError(t, copyBank(from, to))
	for i, want := range wantLinked {
		original, err := os.Stat(name(from, i))
		require.NoError(t, err)
		copied, err := os.Stat(name(to, i))
		require.NoError(t, err)
		require.Equal(t, want, os.SameFile(original, copied), copied.Name())
	}
}
