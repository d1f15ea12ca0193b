package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/frontend/report"
	"raftbank/lab/fixtures/process"
)

// The commit and the version of the release that the report compares with.
const (
	lastRelease = "416ee980db0bc7402e986ea52191f90cb908f207"
	lastVersion = "0.11.0"
)

// clusterCounts are the sizes of bank for which the comparisons are made.
var clusterCounts = []int{1, 3}

// section is a part of the report that can be measured alone.
type section struct {
	name string
	run  func(*sitting, context.Context) error
}

// sections are those that docs/internals/benchmarks.md or .ci/run uses.
var sections = []section{
	{"shop", (*sitting).shop},
	{"disk", (*sitting).disk},
	{"failover", (*sitting).failover},
	{"clusters", (*sitting).clusters},
	{"capacity", (*sitting).capacity},
	{"distance", (*sitting).distance},
	{"sdks", (*sitting).sdks},
	{"release", (*sitting).againstRelease},
	{"large", largeSection((*largeBench).busy)},
	{"large-steady", largeSection((*largeBench).steady)},
	{"age", (*sitting).byAge},
	{"cold", coldPlain.section},
	{"cold-text", coldText.section},
	{"cold-filter", coldFilter.section},
	{"cold-budget", coldBudget.section},
	{"cold-ids", (*sitting).coldIDs},
	{"reads", (*sitting).warm},
}

// sitting is one invocation of the report. Its exported fields are the JSON output.
type sitting struct {
	Started    time.Time           `json:"started"`
	Machine    report.BenchMachine `json:"machine"`
	Tables     []*table            `json:"tables"`
	Contenders []*contender        `json:"contenders"`
	Failures   []string            `json:"failures"`

	o        *options
	payments int // of a run that has a fixed size
	large    largeOptions
	age      ageOptions
	reads    readOptions
	dir      string
	out, log io.Writer
	released string   // the last release's program, once it is built
	cleanups []func() // of the current section

	long         time.Duration // of a run that includes checkpoints
	quotaPercent int
}

// reportFlags defines the flags of the report, and returns the command.
func reportFlags(o *options) func(context.Context, *options) error {
	var names []string
	for _, section := range sections {
		names = append(names, section.name)
	}
	only := flag.String("sections", "", "only these sections, separated by commas: "+strings.Join(names, ", "))
	payments := flag.Int("payments", 200_000, "payments of a run in the sections disk and age")
	flag.IntVar(&o.customers, "customers", loadtest.MaxCustomers, "customers in the sections shop, sdks and large; disk, release, capacity, clusters, age, cold and reads have a tenth of them")
	flag.IntVar(&o.runs, "runs", 5, "alternating runs behind each ratio")
	flag.DurationVar(&o.duration, "duration", 3*time.Second, "measured window in the sections sdks, clusters, release and distance; twice and four times as long for 12 and 24 clusters")
	flag.DurationVar(&o.warmup, "warmup", 500*time.Millisecond, "load before it")
	flag.StringVar(&o.json, "json", "", "write the tables and all runs to this file")
	long := flag.Duration("long", 20*time.Second, "measured window in the sections shop and capacity")
	quota := flag.Int("quota", 10, "percent of a core for each server in the section capacity; 0 estimates the capacity without cgroups")
	var large largeOptions
	flag.IntVar(&large.earlier, "earlier", 10_000_000, "payments that the large bank has behind it")
	flag.DurationVar(&large.interval, "interval", time.Minute, "time between the large bank's backups and reports; the section large lasts --runs of them")
	flag.IntVar(&large.steadyRate, "steady-rate", 12_000, "payments per second in the section large-steady; choose 80% of the rate in the section large")
	flag.StringVar(&large.keep, "keep-aged", "", "keep the aged banks of the sections large, age, cold and reads in this directory, and reuse them")
	ages := flag.String("ages", "1000000,10000000,100000000", "payments that the banks of the section age have behind them, separated by commas")
	extrapolateAbove := flag.Int("extrapolate-above", 10_000_000, "above this age, extrapolate the verification, the restore of three servers and the replacement")
	var reads readOptions
	flag.IntVar(&reads.history, "history", 2_500_000, "payments that the bank of the sections cold and reads has behind it; cold-ids has a tenth of them")
	flag.DurationVar(&reads.phase, "phase", 6*time.Second, "measured time for each row of the sections cold and reads")
	flag.IntVar(&reads.iops, "iops", 1000, "operations per second of each server's disk in the cold sections")
	return func(ctx context.Context, o *options) error {
		for name := range strings.SplitSeq(*only, ",") {
			if *only != "" && !slices.Contains(names, name) {
				return fmt.Errorf("unknown section %q: must be one of %s", name, strings.Join(names, ", "))
			}
		}
		if *payments < 1 || o.duration < 10*time.Millisecond || o.warmup < 0 {
			return errors.New("--payments must be positive, --duration at least 10ms, and --warmup at least 0")
		}
		if min(large.earlier, large.steadyRate) < 1000 || large.interval < time.Second {
			return errors.New("--earlier and --steady-rate must be at least 1000, and --interval at least 1s")
		}
		if *long < time.Second || *quota != 0 && *quota < minQuotaPercent {
			return fmt.Errorf("--long must be at least 1s, and --quota 0 or at least %d", minQuotaPercent)
		}
		if reads.history < minHistory || reads.phase < 100*time.Millisecond || reads.iops < 10 {
			return fmt.Errorf("--history must be at least %d, --phase at least 100ms, and --iops at least 10", minHistory)
		}
		s := &sitting{Started: time.Now(), Machine: loadtest.Machine(), o: o, payments: *payments, large: large, reads: reads, out: os.Stdout, log: os.Stderr}
		s.long, s.quotaPercent = *long, *quota
		s.age.extrapolateAbove = *extrapolateAbove
		var err error
		s.age.ages, err = parseAges(*ages)
		if err != nil {
			return err
		}
		s.dir, err = o.prepare()
		defer os.RemoveAll(s.dir)
		if err != nil {
			return err
		}
		_, _ = fmt.Fprintf(s.out, "%s, %d cores, %d GiB, %s; load average before: %s\n\n",
			s.Machine.CPU, s.Machine.Cores, s.Machine.MemoryBytes>>30, s.Machine.System, number(measured(s.Machine.Load1m)))
		return s.measure(ctx, slices.DeleteFunc(slices.Clone(sections), func(x section) bool { return !chosen(*only, x.name) }))
	}
}

// measure runs sections, and goes on after one that fails.
func (s *sitting) measure(ctx context.Context, sections []section) error {
	if err := s.save(); err != nil { // a wrong path must not show only after the first section
		return err
	}
	for _, section := range sections {
		s.logf("section %s", section.name)
		if err := section.run(s, ctx); err != nil {
			s.fail(fmt.Errorf("section %s: %w", section.name, err))
		}
		s.cleanUp()
		if err := s.save(); err != nil {
			s.fail(err)
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	s.logf("finished")
	if len(s.Failures) > 0 {
		return fmt.Errorf("the report is incomplete:\n%s", strings.Join(s.Failures, "\n"))
	}
	return nil
}

// cleanUp stops the systems that the section has started so far, and removes their data.
func (s *sitting) cleanUp() {
	for _, clean := range slices.Backward(s.cleanups) {
		clean()
	}
	s.cleanups = nil
}

func (s *sitting) save() error {
	if s.o.json == "" {
		return nil
	}
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return os.WriteFile(s.o.json, text, 0o644)
}

func (s *sitting) logf(format string, args ...any) {
	_, _ = fmt.Fprintf(s.log, "%4.0f s  %s\n", time.Since(s.Started).Seconds(), fmt.Sprintf(format, args...))
}

// fail notes a failure, also among the tables, where a reader of the figures sees it.
func (s *sitting) fail(err error) {
	s.Failures = append(s.Failures, err.Error())
	_, _ = fmt.Fprintf(s.out, "**Failed:** %v\n\n", err)
}

// addRow adds a row to a table, and logs it at once.
func (s *sitting) addRow(t *table, cells ...string) {
	t.add(cells...)
	s.logf("%s", strings.Join(cells, " | "))
}

func (s *sitting) print(tables ...*table) {
	s.Tables = append(s.Tables, tables...)
	for _, t := range tables {
		t.markdown(s.out)
	}
}

// release returns the program of the last release, which it builds the first time.
func (s *sitting) release() (program string, err error) {
	if s.released == "" {
		s.logf("building %s", lastVersion)
		s.released, err = process.BuildRelease(s.dir, lastRelease)
	}
	return s.released, err
}
