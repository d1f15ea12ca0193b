package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"raftbank/client"
	"raftbank/lab/bench"
)

// defineOldSuite defines raftbank bench suite. It measures the raftbank that forwarded the command,
// so it needs neither the source nor Go.
func defineOldSuite(a *oldApp, f *pflag.FlagSet) func(context.Context) error {
	var p suiteArgs
	f.BoolVar(&p.quick, "quick", false, "short windows and one run of each row")
	f.BoolVar(&p.growth, "growth", false, "measure the scaling table instead")
	f.IntVar(&p.runs, "runs", 3, "runs of each row")
	f.StringSliceVar(&p.rows, "rows", nil, "only these rows; with --growth, these groups (default: all)")
	f.Uint64Var(&p.seed, "seed", 0, "seed for accounts and amounts (default: random)")
	f.StringVar(&p.json, "json", "", "write the table and all its runs to `FILE`")
	replicas := f.Int("replicas", 3, "replicas per shard: 1, 3 or 5")
	accounts := f.Uint64("accounts", 3000, "accounts of each bank")
	procs := f.Int("server-procs", 0, "GOMAXPROCS of the servers (default: 1 if they outnumber the cores)")
	return func(ctx context.Context) error {
		if !slices.Contains([]int{1, 3, 5}, *replicas) || *accounts < 2 || *procs < 0 {
			return usageError("--replicas must be 1, 3 or 5, --accounts at least 2, and --server-procs at least 0")
		}
		if p.quick && !f.Changed("runs") {
			p.runs = 1
		}
		a.drawSeed(&p.seed)
		rows, err := chosenRows(p)
		if err != nil {
			return err
		}
		for i := range rows {
			r := &rows[i]
			r.Replicas, r.Accounts, r.ServerProcs = cmp.Or(r.Replicas, *replicas), cmp.Or(r.Accounts, *accounts), *procs
		}
		if err := writeJSON(p.json, bench.Suite{}); err != nil {
			return usageError("cannot write the result: %v", err)
		}
		s, err := a.measureSuite(ctx, p, rows, a.raftbank)
		s.Rows = slices.DeleteFunc(s.Rows, func(r bench.SuiteRow) bool { return len(r.Values) == 0 })
		for i := range s.Rows {
			s.Rows[i].Runs = list(s.Rows[i].Runs)
		}
		v := struct {
			*bench.Suite
			Error *client.Error `json:"error,omitempty"`
		}{s, clientError(err)}
		return a.answer(v, cmp.Or(err, writeJSON(p.json, v)), func() { a.suiteTable(s) })
	}
}

// drawSeed replaces the seed 0 with a random one and prints it.
func (a *oldApp) drawSeed(seed *uint64) {
	if *seed == 0 {
		*seed = uint64(rand.Uint32())
		a.notef("seed %d", *seed)
	}
}

func (a *oldApp) suiteTable(s *bench.Suite) {
	header := []string{"row", "load", "figure", ">median", "unit", "runs"}
	if s.Growth {
		header = append([]string{"row", "load", ">median", "unit", ">of the first"}, bench.MedianNames...)
	}
	var rows [][]string
	for i := range s.Rows {
		r := &s.Rows[i]
		if !s.Growth {
			rows = append(rows, []string{r.Name, r.Load, r.Figure, bench.FigureText(r.Median), r.Unit, strings.Join(numberTexts(r.Values), " ")})
			continue
		}
		first := s.Rows[slices.IndexFunc(s.Rows, func(x bench.SuiteRow) bool { return x.Group == r.Group })].Median
		row := []string{r.Name, r.Load, bench.FigureText(r.Median), r.Unit, optional("%.2f", ratio(r.Median, first))}
		rows = append(rows, append(row, numberTexts(r.Medians())...))
	}
	a.grid(header, rows)
}

func numberTexts(values []float64) (texts []string) {
	for _, v := range values {
		texts = append(texts, bench.FigureText(v))
	}
	return texts
}

// ratio returns a/b, or nil if b is 0.
func ratio(a, b float64) *float64 {
	if b == 0 {
		return nil
	}
	r := a / b
	return &r
}

// optional formats a number, or returns "" if there is none.
func optional(format string, v *float64) string {
	if v == nil {
		return ""
	}
	return fmt.Sprintf(format, *v)
}

// defineOldCompare defines raftbank bench compare.
func defineOldCompare(a *oldApp, f *pflag.FlagSet) func(context.Context) error {
	return func(context.Context) error {
		x, errA := bench.ReadResults(f.Arg(0))
		y, errB := bench.ReadResults(f.Arg(1))
		if err := errors.Join(errA, errB); err != nil {
			return usageError("%v", cmp.Or(errA, errB)).hint("create a result with: raftbank bench --spawn -o json >FILE")
		}
		v, err := bench.Ratios(x, y)
		if err != nil {
			return usageError("%v", err)
		}
		v.A, v.B = f.Arg(0), f.Arg(1)
		return a.answer(v, nil, func() { a.compareTable(&v, x.Suite != nil) })
	}
}

func (a *oldApp) compareTable(v *bench.Comparison, suites bool) {
	number := func(v *float64) string {
		if v == nil {
			return ""
		}
		return bench.FigureText(*v)
	}
	span := func(r *bench.Range) string {
		if r == nil {
			return ""
		}
		return bench.FigureText(r.Least) + " to " + bench.FigureText(r.Most)
	}
	lines := [][]string{{"row", "figure", ">a", ">b", "unit", ">b/a", "runs of a", "runs of b", "better"}}
	for _, r := range v.Rows {
		lines = append(lines, []string{r.Row, r.Figure, number(r.A), number(r.B), r.Unit, optional("%.2f", r.Ratio),
			span(r.RangeA), span(r.RangeB), cmp.Or(r.Better, r.Undecided)})
	}
	if !suites { // single runs have no row name and no range
		for i := range lines {
			lines[i] = slices.Delete(lines[i][1:], 5, 7)
		}
	}
	a.grid(lines[0], lines[1:])
	for _, note := range v.Notes {
		a.notef("note: %s", note)
	}
}
