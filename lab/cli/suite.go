package cli

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"

	"raftbank/internal/frontend/loadtest"
	"raftbank/lab/bench"
	"raftbank/lab/fixtures/process"
)

// suiteArgs are the flags of bench suite.
type suiteArgs struct {
	quick, growth bool
	runs          int
	rows          []string // row names, or groups of the growth table; empty means all
	seed          uint64
	json          string
}

func suiteCommand() command {
	return command{name: "bench suite", about: "Run the standard benchmarks and report medians",
		more: "Run this in the source directory: it builds raftbank and starts a new bank for\n" +
			"each run. The runs of different rows are interleaved, so that a temporary\n" +
			"disturbance of the machine does not affect only one row.",
		define: func(a *App, f *flag.FlagSet) func(context.Context, []string) error {
			var p suiteArgs
			f.BoolVar(&p.quick, "quick", false, "use short windows; the results are only rough estimates")
			f.BoolVar(&p.growth, "growth", false, "measure scaling with accounts, shards, replicas, load and more instead")
			f.IntVar(&p.runs, "runs", 3, "run each row `N` times")
			listFlag(f, &p.rows, "rows", "run only these `ROWS`, or with --growth these groups (default: all)")
			f.Uint64Var(&p.seed, "seed", uint64(rand.Uint32()), "`SEED` for choosing accounts and amounts (default: random)")
			f.StringVar(&p.json, "json", "", "write the table and all its runs to `FILE`, for bench compare")
			return func(ctx context.Context, _ []string) error { return a.runSuite(ctx, p) }
		}}
}

// suite is a table that is being measured.
type suite struct {
	raftbank string // the path of the raftbank binary
	rows     []bench.Row
	out      bench.Suite // out.Rows[i] holds the results of rows[i]
}

// runSuite measures the table. The result file is written after each run, so a late failure does
// not lose earlier results.
func (a *App) runSuite(ctx context.Context, p suiteArgs) error {
	rows, err := chosenRows(p)
	if err != nil {
		return err
	}
	if err := writeJSON(p.json, bench.Suite{}); err != nil { // fail early if the file cannot be written
		return err
	}
	dir, err := os.MkdirTemp("", "raftlab-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	raftbank, err := process.Build(dir, "raftbank")
	if err != nil {
		return err
	}
	out, err := a.measureSuite(ctx, p, rows, raftbank)
	if err == nil {
		out.Print(a.Out)
	}
	return err
}

// measureSuite measures the rows with the program raftbank. After a failure it returns the runs
// that came before it.
func (a *App) measureSuite(ctx context.Context, p suiteArgs, rows []bench.Row, raftbank string) (*bench.Suite, error) {
	s := &suite{raftbank: raftbank, rows: rows,
		out: bench.Suite{Quick: p.quick, Growth: p.growth, Machine: loadtest.Machine(), Rows: make([]bench.SuiteRow, len(rows))}}
	for run := range p.runs {
		for i := range rows {
			if rows[i].Window <= 1 {
				a.notef("run %d of %d: %s", run+1, p.runs, rows[i].Load)
			}
			if err := s.run(ctx, i); err != nil {
				return &s.out, fmt.Errorf("row %s: %w", rows[i].Name, err)
			}
			if err := writeJSON(p.json, s.out); err != nil {
				return &s.out, err
			}
		}
	}
	return &s.out, nil
}

// chosenRows returns the rows of the table that were asked for.
func chosenRows(p suiteArgs) ([]bench.Row, error) {
	rows, nameOf := bench.Standard(p.quick, p.seed), func(r bench.Row) string { return r.Name }
	if p.growth {
		rows, nameOf = bench.Growth(p.quick, p.seed), func(r bench.Row) string { return r.Group }
	}
	var names []string
	for _, r := range rows {
		names = append(names, nameOf(r))
	}
	for _, name := range p.rows {
		if !slices.Contains(names, name) {
			return nil, usageError("unknown row %q in --rows", name).hint("Choose from: %s", strings.Join(slices.Compact(names), ", "))
		}
	}
	if p.runs < 1 {
		return nil, usageError("invalid --runs %d: must be at least 1", p.runs)
	}
	return slices.DeleteFunc(rows, func(r bench.Row) bool { return len(p.rows) > 0 && !slices.Contains(p.rows, nameOf(r)) }), nil
}

// run makes one run of a row and adds it to the table.
func (s *suite) run(ctx context.Context, i int) error {
	row, out := s.rows[i], &s.out.Rows[i]
	out.Name, out.Group, out.Load, out.Figure, out.Unit = row.Name, row.Group, row.Load, row.Figure, row.Unit
	var base *bench.SuiteRow // the first row of the group, which has already been measured
	if row.Share > 0 || row.Window > 1 {
		base = &s.out.Rows[slices.IndexFunc(s.rows, func(r bench.Row) bool { return r.Group == row.Group })]
	}
	if row.Share > 0 {
		row.Options.Rate = float64(int(row.Share * base.Runs[len(base.Runs)-1].TPS))
	}
	args := row.Args()
	out.Command = "raftbank " + strings.Join(args, " ")
	var value float64
	switch {
	case row.Window > 1: // reuse the baseline's run
		out.Command, value = base.Command, bench.WindowTPS(&base.Runs[len(base.Runs)-1], row.Window)
	case row.Restart > 0:
		out.Command = "raftlab bench suite --rows " + row.Name
		took, err := restartReplica(ctx, s.raftbank, &row)
		if err != nil {
			return err
		}
		value = took.Seconds()
	default:
		r, err := bench.Measure(ctx, s.raftbank, args)
		if err != nil {
			return err
		}
		out.Runs = append(out.Runs, *r)
		s.out.Versions = r.Versions
		switch {
		case row.Window == 1:
			value = bench.WindowTPS(r, 1)
		case row.Spread:
			row.Options.Hot = 0
			spread, err := bench.Measure(ctx, s.raftbank, row.Args())
			if err != nil {
				return err
			}
			value = r.TPS / max(spread.TPS, 1)
		default:
			value = row.Value(r)
		}
	}
	out.Values = append(out.Values, value)
	out.Median = bench.Median(out.Values)
	return nil
}
