package main

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// readSitting has a tiny size, and this version in place of the release. Its tests judge no time or rate.
func readSitting(t *testing.T) *sitting {
	if testing.Short() {
		t.Skip("ages a bank, and starts two copies of it")
	}
	s := smallSitting(t)
	s.reads = readOptions{history: minHistory, phase: 300 * time.Millisecond, iops: 10_000}
	s.dir = postgresDir(t)
	t.Cleanup(s.cleanUp)
	return s
}

// TestMain lets a section start the test program as the service in front of PostgreSQL.
func TestMain(m *testing.M) {
	serveIfAsked()
	m.Run()
}

// tablesOf returns the tables of a section that has returned err.
func tablesOf(t *testing.T, s *sitting, err error) []*table {
	if errors.Is(err, errNoThrottle) || errors.Is(err, errNotHere) {
		t.Skip(err)
	}
	require.NoError(t, err)
	require.Empty(t, s.Failures)
	return s.Tables
}

// onlyTable is tablesOf for a section with one table.
func onlyTable(t *testing.T, s *sitting, err error) *table {
	tables := tablesOf(t, s, err)
	require.Len(t, tables, 1)
	return tables[0]
}

func TestReadsSection(t *testing.T) {
	s := readSitting(t)
	tables := tablesOf(t, s, s.warm(t.Context()))
	require.Len(t, tables, 2)

	// Two versions are compared with PostgreSQL, behind the service and directly.
	require.Len(t, tables[0].Rows, 4*len(warmReads))
	require.Len(t, tables[1].Rows, 2*len(everydayReads))
	for _, got := range tables {
		for _, row := range got.Rows {
			require.Len(t, row, len(got.Header))
			require.NotContains(t, row, noFigure)
		}
	}
}

func TestColdSection(t *testing.T) {
	s := readSitting(t)
	got := onlyTable(t, s, coldBudget.section(s, t.Context()))
	require.Len(t, got.Rows, 2*len(coldRows))
	for _, row := range got.Rows {
		require.Len(t, row, len(got.Header))
		for _, requests := range row[len(coldHeader):] {
			require.NotRegexp(t, `\([1-9]`, requests, "failed requests in %v", row)
		}
	}
}

func TestColdIDsSection(t *testing.T) {
	s := readSitting(t)
	got := onlyTable(t, s, s.coldIDs(t.Context()))
	require.Len(t, got.Rows, 2*len(reuseRows))
	for _, row := range got.Rows {
		require.NotEqual(t, "0", row[slices.Index(got.Header, ">Reused ids: refused")])
	}
}

func TestDiskBudget(t *testing.T) {
	shared := diskBudget{iops: 1000, shared: true}
	require.Equal(t, diskOps{reads: 1000}, diskBudget{iops: 1000}.limits(diskOps{900, 300}), "writes are free")
	require.Equal(t, diskOps{700, 900}, shared.limits(diskOps{100, 300}), "each gets what the other has left")
	require.Equal(t, diskOps{500, 500}, shared.limits(diskOps{900, 800}), "each gets at least half")
}
