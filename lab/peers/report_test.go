package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/frontend/report"
	"raftbank/lab/fixtures/process"
)

func runAt(tps float64) *result { return &result{Bench: &report.Bench{TPS: tps, Seconds: 2}} }

func TestDeferredWorkCounts(t *testing.T) {
	r := runAt(1000)
	r.Bench.Config.WarmupMs, r.Bench.CPUUsPerTransfer.Servers = 1000, new(10.0)
	r.DeferredUs = 3e6 * float64(runtime.NumCPU())
	if r.rate() != 500 || r.serverUs() != 10+r.DeferredUs/3000 {
		t.Errorf("3 s of load and 3 s of deferred work give %g/s and %g us", r.rate(), r.serverUs())
	}
}

func TestRatioOfTotalsCanBeOutsideTheRangeOfThePairs(t *testing.T) {
	run := func(payments, busiestSeconds float64) *result {
		r := runAt(payments / 2)
		r.BusiestUs = busiestSeconds * 1e6
		return r
	}
	// The pairs have equal rates, but a spends more of its time in the fast run than b.
	a := &contender{Runs: []*result{run(600, 3), run(100, 1)}}
	b := &contender{Runs: []*result{run(200, 1), run(100, 1)}}

	require.Equal(t, "1.17; by pair 1.00 (1.00 to 1.00)", rateRatio(a, b, (*result).estimatedRate))
}

// TestReportSurvivesFailures has a section that fails, and a contender that fails in its third run.
func TestReportSurvivesFailures(t *testing.T) {
	var out strings.Builder
	var order []string
	rates := func(name string, rates ...float64) *contender {
		return &contender{Name: name, run: func(_ context.Context, seed uint64) (*result, error) {
			order = append(order, name)
			if int(seed) >= len(rates) {
				return nil, errors.New("it broke")
			}
			return runAt(rates[seed]), nil
		}}
	}
	s, cleaned := &sitting{o: &options{json: filepath.Join(t.TempDir(), "report.json")}, out: &out, log: io.Discard}, false
	err := s.measure(t.Context(), []section{
		{"first", func(s *sitting, _ context.Context) error {
			s.cleanups = append(s.cleanups, func() { cleaned = true })
			return errors.New("no server")
		}},
		{"second", func(s *sitting, ctx context.Context) error {
			a, b, c := rates("a", 100, 900, 400, 300), rates("b", 100, 100, 200, 100), rates("c", 50, 100)
			s.alternate(ctx, 4, a, b, c)
			ratios := newTable("Rates", "Ratio: median (range)", ">One cluster", ">Three clusters")
			ratios.add("a", ratio(a, b, (*result).rate), ratio(a, c, (*result).rate))
			ratios.add("none", ratio(a, rates("d"), (*result).rate), number(123_456))
			s.print(ratios)
			return nil
		}},
	})
	const want = `**Failed:** section first: no server

**Failed:** c, run 3: it broke

## Rates

| Ratio: median (range) | One cluster | Three clusters |
|---|---:|---:|
| a | 2.50 (1.00 to 9.00) | 5.50 (2.00 to 9.00) |
| none | n/a | 123,000 |

`
	if err == nil || !cleaned || out.String() != want || strings.Join(order, "") != "abcabcabcab" {
		t.Errorf("error %v, cleaned up %t, order %v, output\n%s", err, cleaned, order, out.String())
	}
	if saved, err := os.ReadFile(s.o.json); !strings.Contains(string(saved), "2.50 (1.00 to 9.00)") {
		t.Errorf("saved %s, %v", saved, err)
	}
}

// TestSuspendReachesChildren has a server with a child process, as PostgreSQL has.
func TestSuspendReachesChildren(t *testing.T) {
	p, err := process.StartCommand(exec.Command("sh", "-c", "cat; true"), filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer p.Kill()
	await := func(stopped int) {
		t.Helper()
		_, err := process.Await(time.Minute, fmt.Sprint(stopped, " of 2 processes are stopped"), func() (bool, string) {
			tree, err := loadtest.ProcessTree(p.Pid())
			var states string
			for _, pid := range tree {
				stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)) // Await shows what is missing
				states += string(stat)
			}
			return len(tree) == 2 && strings.Count(states, ") T ") == stopped, fmt.Sprint(states, err)
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	s := &system{pids: []int{p.Pid()}, caughtUp: func(context.Context) error { return nil }}
	await(0)
	if err := s.signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	await(2)
	if err := s.resume(t.Context()); err != nil {
		t.Fatal(err)
	}
	await(0)
}

func TestStoredIn(t *testing.T) {
	for _, test := range []struct{ full, wantHistory int64 }{
		{historyFileBytes / 4, historyFileBytes/4 + 1000}, // packed, as the newest file will be
		{4 * historyFileBytes, 4*historyFileBytes + 4000}, // not packed
	} {
		dir := t.TempDir()
		for name, size := range map[string]int64{
			"log-1.seg": 1, "state/history-0.seg": test.full, "state/history-1.seg": 4000, "state/index/1.sst": 20, "search/1.sst": 300,
		} {
			name = filepath.Join(dir, name)
			if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, nil, 0o600), os.Truncate(name, size)); err != nil {
				t.Fatal(err)
			}
		}
		if got, want := storedIn(dir), (stored{float64(test.wantHistory), 20, 300}); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}
