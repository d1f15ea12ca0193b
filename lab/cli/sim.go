package cli

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"raftbank/lab/bench"
	"raftbank/lab/sim"
)

// simArgs are the flags of sim.
type simArgs struct {
	seeds   int
	options sim.Options // Seed is the first seed to run
	trace   bool
	twice   uint // how many seeds are run a second time, to check determinism
}

func simCommand() command {
	var faults []string
	for _, f := range sim.Faults() {
		faults = append(faults, fmt.Sprintf("  %-12s %s", f.Name, f.What))
	}
	return command{name: "sim", about: "Simulate whole banks under faults and check the invariants",
		more: "Each seed simulates one bank in a single goroutine: servers, clients, network,\n" +
			"disks and clocks, with randomly injected faults. The simulation runs the real\n" +
			"server and client code, and the same seed always gives the same run.\n\n" +
			"Exit codes: 0 every check passed, 7 a check failed, 130 interrupted.\n\nFaults:\n" + strings.Join(faults, "\n"),
		define: func(a *App, f *flag.FlagSet) func(context.Context, []string) error {
			var p simArgs
			f.IntVar(&p.seeds, "seeds", 10, "run `COUNT` consecutive seeds")
			f.StringVar(&p.options.Planted, "planted", "", "run with the planted bug `NAME`; works only in a checkout of raftbank")
			f.BoolVar(&p.options.Choose, "choose-options", false, "let each seed choose its duration, and add any of --splits, --id-check, --pack, --rot, --books, --cards, --conditions and --actors")
			f.BoolVar(&p.trace, "trace", false, "print every event: time, actor, message and state change")
			f.UintVar(&p.twice, "twice", 0, "rerun the first `COUNT` seeds in new processes with tracing on, and compare trace hashes")
			simFlags(f, &p.options, "1m0s")
			return func(ctx context.Context, _ []string) error { return a.simulate(ctx, p) }
		}}
}

// simFlags defines the flags that sim, planted and a bug's profile have in common.
func simFlags(f *flag.FlagSet, o *sim.Options, defaultDuration string) {
	f.Uint64Var(&o.Seed, "seed", 0, "`FIRST` seed (default: random)")
	listFlag(f, &o.Faults, "faults", "comma-separated `KINDS` of faults, or none (default: chosen by the seed)")
	f.IntVar(&o.Shards, "shards", 0, "number of shards (default: chosen by the seed)")
	f.IntVar(&o.Replicas, "replicas", 0, "replicas per shard: 1, 3 or 5 (default: chosen by the seed)")
	f.IntVar(&o.Clients, "clients", 0, "number of clients (default: chosen by the seed)")
	listFlag(f, &o.Checkers, "checkers", "comma-separated `NAMES` of the checkers to run (default: all)")
	f.BoolVar(&o.Rot, "rot", false, "damage different blocks of the history on all replicas; implies --pack")
	f.BoolVar(&o.Pack, "pack", false, "let servers pack their full history files")
	f.BoolVar(&o.Splits, "splits", false, "add clusters at random moments while the bank runs")
	f.BoolVar(&o.IDCheck, "id-check", false, "let clients check their ids on all clusters, and reuse more of them")
	f.BoolVar(&o.Books, "books", false, "let clients date payments, overdraw, open company accounts, close periods and read trial balances")
	f.BoolVar(&o.Conditions, "conditions", false, "give payments conditions on balances, and let callers race to read and pay")
	f.BoolVar(&o.Cards, "cards", false, "let clients book duplicated and reordered card messages, and freeze and cap wallets")
	f.BoolVar(&o.Actors, "actors", false, "give clients tokens, and let them act for several callers")
	f.Func("duration", fmt.Sprintf("simulated `TIME` under faults (default %s)", defaultDuration), func(s string) error {
		d, err := time.ParseDuration(s)
		if err == nil && d < time.Millisecond {
			err = errors.New("must be at least 1ms")
		}
		o.DurationMs = d.Milliseconds()
		return err
	})
}

// simOutcome adds up the reports of many seeds.
type simOutcome struct {
	mu       sync.Mutex // guards the other fields
	seeds    int
	events   uint64
	counts   sim.Counts
	failures []*sim.Report
	reached  map[string]bool
	last     *sim.Report
}

// simulate runs the seeds and prints a summary.
func (a *App) simulate(ctx context.Context, p simArgs) error {
	if err := p.options.Validate(); err != nil {
		return usageError("%v", err)
	}
	if p.seeds < 1 {
		return usageError("invalid --seeds %d: must be at least 1", p.seeds)
	}
	if p.trace && p.twice > 0 {
		return usageError("--trace and --twice cannot be combined")
	}
	if p.options.Seed == 0 {
		p.options.Seed = uint64(rand.Uint32())
		a.notef("seed %d", p.options.Seed)
	}
	started := time.Now()
	out, err := a.runSeeds(ctx, p)
	if err != nil && !errors.Is(err, context.Canceled) {
		return err
	}
	a.simTables(p, out, time.Since(started))
	if out.seeds == 1 {
		a.notef("trace hash %s of: %s", out.last.TraceHash, out.last.Repeat)
	}
	return out.ending(p, err != nil)
}

// runSeeds runs the seeds and adds up their reports, also if it is interrupted.
func (a *App) runSeeds(ctx context.Context, p simArgs) (out *simOutcome, err error) {
	out = &simOutcome{counts: sim.Counts{}, reached: map[string]bool{}}
	if p.trace {
		err = a.runTraced(ctx, p, out)
	} else {
		err = a.inParallel(ctx, p.seeds, func(w *worker, i int) error {
			o := p.options
			o.Seed += uint64(i)
			r, err := w.run(job{Options: o})
			if err == nil && uint(i) < p.twice {
				err = a.again(ctx, o, r)
			}
			if err == nil {
				a.collect(out, r)
			}
			return err
		})
	}
	slices.SortFunc(out.failures, func(a, b *sim.Report) int { return cmp.Compare(a.Seed, b.Seed) })
	return out, err
}

// ending returns the failure with which a simulation ends, or nil if every seed passed.
func (out *simOutcome) ending(p simArgs, interrupted bool) error {
	switch {
	case interrupted:
		return failure(exitInterrupted, "interrupted after %d of %s", out.seeds, plural(p.seeds, "seed"))
	case len(out.failures) > 0:
		return failure(exitViolation, "%d of %s failed", len(out.failures), plural(out.seeds, "seed")).
			hint("To see what happened, run: %s --trace", out.failures[0].Repeat)
	}
	return nil
}

// runTraced runs the seeds one after another in this process, and prints their traces.
func (a *App) runTraced(ctx context.Context, p simArgs, out *simOutcome) error {
	story := bufio.NewWriter(a.Out)
	defer func() { _ = story.Flush() }() // a failed write only truncates the trace
	for i := 0; i < p.seeds && ctx.Err() == nil; i++ {
		o := p.options
		o.Seed += uint64(i)
		a.collect(out, sim.Run(o, story))
	}
	return ctx.Err()
}

// again runs a seed once more, in a new process and with tracing on. A different trace hash is a
// violation: either tracing has an effect, or earlier seeds left something behind in the first
// process.
func (a *App) again(ctx context.Context, o sim.Options, r *sim.Report) error {
	other, err := a.startWorker(ctx)
	if err != nil {
		return err
	}
	defer other.end()
	next, err := other.run(job{Options: o, Traced: true})
	if err == nil && next.TraceHash != r.TraceHash && r.Violation == nil {
		r.Violation = &sim.Violation{Check: "same-hash", Text: fmt.Sprintf("trace hash %s, then %s", r.TraceHash, next.TraceHash)}
	}
	return err
}

// collect adds one report.
func (a *App) collect(out *simOutcome, r *sim.Report) {
	out.mu.Lock()
	defer out.mu.Unlock()
	out.seeds++
	out.last = r
	out.events += r.Events
	out.counts.Add(r.Counts)
	for _, m := range r.Marks {
		out.reached[m] = true
	}
	if r.Violation != nil {
		out.failures = append(out.failures, r)
		a.notef("seed %d failed: %s\n  repeat: %s --trace", r.Seed, r.Violation.Check, r.Repeat)
	}
}

// rows lists the counts of a run, the marks that it never reached, and its failures.
func (out *simOutcome) rows() (rows [][]string) {
	row := func(what, item string, n int) { rows = append(rows, []string{what, item, strconv.Itoa(n)}) }
	for _, what := range slices.Sorted(maps.Keys(out.counts)) {
		for _, item := range slices.Sorted(maps.Keys(out.counts[what])) {
			row(what, item, out.counts[what][item])
		}
	}
	for _, m := range sim.Marks() {
		if !out.reached[m] {
			row("never reached", m, 0)
		}
	}
	for _, r := range out.failures {
		row("failed", fmt.Sprintf("seed %d, %s: %s", r.Seed, r.Violation.Check, r.Violation.Text), 1)
	}
	return rows
}

// simTables prints the counts of all seeds and a summary line.
func (a *App) simTables(p simArgs, out *simOutcome, took time.Duration) {
	bench.Table(a.Out, []string{"what", "item", ">count"}, out.rows())
	_, _ = fmt.Fprintf(a.Out, "%s from %d, %d failed, in %.1f s: %.2f seeds/s\n",
		plural(out.seeds, "seed"), p.options.Seed, len(out.failures), took.Seconds(), float64(out.seeds)/took.Seconds())
}
