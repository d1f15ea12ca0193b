package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/process"
)

func TestOnlyThrottledRunsCount(t *testing.T) {
	for _, layout := range cgroupLayouts {
		for throttled, want := range map[int]error{89: errNotThrottled, 90: nil} {
			g := &cpuGroup{layout, cgroup{t.TempDir()}}
			wantLimit := func(want string) {
				if got, _ := os.ReadFile(filepath.Join(g.dir, g.limitFile)); string(got) != want {
					t.Errorf("%s is %q, want %q", g.limitFile, got, want)
				}
			}
			runs := 0
			count := func() error {
				runs++
				return g.write("cpu.stat", fmt.Sprintf("usage_usec 7\nnr_periods %d\nnr_throttled %d\n", 500+100*runs, throttled*runs))
			}
			if err := count(); err != nil {
				t.Fatal(err)
			}
			b := &capacityBench{sitting: &sitting{log: io.Discard}, percent: 15}
			_, err := b.underQuota(cpuGroups{g}, func() (*result, error) {
				wantLimit("7500")
				return runAt(1), count()
			})
			if !errors.Is(err, want) {
				t.Errorf("throttled in %d periods of 100: got %v, want %v", throttled, err, want)
			}
			wantLimit(layout.unlimited)
		}
	}
}

func TestDeferredWorkIsChargedAtTheQuota(t *testing.T) {
	r := runAt(1000) // for 2 s
	r.BusiestUs, r.BusiestDeferredUs = 400_000, 200_000
	for percent, want := range map[int]float64{10: 500, 0: 5000} {
		if got := (&capacityBench{percent: percent}).rate(r); got != want {
			t.Errorf("with a quota of %d%%: %g a second, want %g", percent, got, want)
		}
	}
}

// smallSitting measures at a tiny size, with this version in place of the release.
func smallSitting(t *testing.T) *sitting {
	dir := t.TempDir()
	program, err := process.Build(dir, "raftbank", "-C", "../..")
	if err != nil {
		t.Fatal(err)
	}
	return &sitting{
		o:        &options{raftbank: program, accounts: 100, customers: 200, runs: 1, duration: 50 * time.Millisecond},
		large:    largeOptions{earlier: 3000, steadyRate: 3000, interval: time.Second},
		long:     3 * time.Second,
		released: program,
		dir:      dir, out: t.Output(), log: io.Discard,
	}
}

func TestShopSection(t *testing.T) {
	if testing.Short() {
		t.Skip("starts two banks and PostgreSQL twice")
	}
	s := smallSitting(t)
	s.long = time.Second
	s.dir = postgresDir(t)
	t.Cleanup(s.cleanUp)
	err := s.shop(t.Context())
	if errors.Is(err, errNotHere) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	require.Empty(t, s.Failures)
	require.Len(t, s.Tables[0].Rows, 10)
	ratios := s.Tables[1].Rows
	require.Len(t, ratios, 6)
	for _, row := range ratios {
		require.NotContains(t, row[1], noFigure, "%s, against the fair PostgreSQL", row[0])
		require.NotContains(t, row[2], noFigure, "%s, against the minimal one", row[0])
	}
}

func TestCapacityAndDistanceSections(t *testing.T) {
	if testing.Short() {
		t.Skip("starts twelve banks")
	}
	s := smallSitting(t)
	s.o.duration = time.Second
	err := s.measure(t.Context(), []section{{"capacity", (*sitting).capacity}, {"distance", (*sitting).distance}})
	if err != nil {
		t.Fatal(err)
	}
	capacity, distance := s.Tables[0], s.Tables[1]
	if !strings.Contains(capacity.Title, "estimated") || len(capacity.Rows) != 7 || len(distance.Rows) != 4 {
		t.Errorf("got the tables %v and %v", capacity, distance)
	}
	if p50Us := s.Contenders[len(s.Contenders)-1].median((*result).p50Us); p50Us < 60_000 {
		t.Errorf("a payment took %g us, which is less than two round trips", p50Us)
	}
}
