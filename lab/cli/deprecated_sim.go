package cli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"raftbank/lab/planted"
	"raftbank/lab/sim"
)

// defineOldSim defines raftbank sim, which also did the work of raftlab planted.
func defineOldSim(a *oldApp, f *pflag.FlagSet) func(context.Context) error {
	var p simArgs
	var bugs plantedArgs
	o := &p.options
	f.Uint64Var(&o.Seed, "seed", 0, "`FIRST` seed (default: random)")
	f.IntVar(&p.seeds, "seeds", 10, "run `COUNT` consecutive seeds")
	f.IntVar(&o.Shards, "shards", 0, "number of shards (default: chosen by the seed)")
	f.IntVar(&o.Replicas, "replicas", 0, "replicas per shard: 1, 3 or 5 (default: chosen by the seed)")
	f.IntVar(&o.Clients, "clients", 0, "number of clients (default: chosen by the seed)")
	f.StringSliceVar(&o.Faults, "faults", nil, "kinds of faults, or none (default: chosen by the seed)")
	f.StringSliceVar(&o.Checkers, "checkers", nil, "checkers to run (default: all)")
	duration := f.Duration("duration", time.Minute, "simulated time under faults")
	f.BoolVar(&p.trace, "trace", false, "print every event")
	twice := f.Bool("twice", false, "run every seed again in a new process and compare the trace hashes")
	f.StringSliceVar(&bugs.bugs, "planted", nil, "plant these bugs in turn, and count the seeds until each is caught")
	f.Lookup("planted").NoOptDefVal = "all"
	f.StringVar(&bugs.record, "record", "", "with --planted: write the catching seeds to `FILE`")
	f.StringVar(&bugs.replay, "replay", "", "with --planted: run the seeds in `FILE`")
	return func(ctx context.Context) error {
		planting, files := f.Changed("planted"), bugs.record != "" || bugs.replay != ""
		if slices.Contains(bugs.bugs, "all") {
			bugs.bugs = nil
		}
		o.DurationMs = duration.Milliseconds()
		switch err := o.Validate(); {
		case err != nil:
			return usageError("%v", err)
		case o.DurationMs < 1 || p.seeds < 1:
			return usageError("--duration must be at least 1ms, and --seeds at least 1")
		case f.Changed("faults") && len(o.Faults) == 0 || f.Changed("checkers") && len(o.Checkers) == 0:
			return usageError("--faults and --checkers must not be empty: omit them to get all")
		case files && !planting:
			return usageError("--record and --replay need --planted")
		case *twice && (p.trace || planting):
			return usageError("--twice cannot be combined with --trace or --planted")
		case planting && p.trace && (files || len(bugs.bugs) != 1):
			return usageError("--trace shows one planted bug: --planted=NAME --seed N --seeds 1 --trace")
		}
		if planting && !f.Changed("seeds") {
			p.seeds = 2000
		}
		switch {
		case planting && !p.trace:
			bugs.seeds, bugs.options = p.seeds, *o
			return a.oldPlanted(ctx, &bugs)
		case planting:
			o.Planted, o.Seed = bugs.bugs[0], max(o.Seed, 1)
			if err := o.Validate(); err != nil {
				return usageError("%v", err)
			}
		case !f.Changed("seed"):
			o.Seed = uint64(rand.Uint32())
			a.notef("seed %d", o.Seed)
		}
		if *twice {
			p.twice = uint(p.seeds)
		}
		return a.oldSim(ctx, p)
	}
}

// oldCounts are the counts of one seed or of all seeds.
type oldCounts struct {
	SimulatedMs int            `json:"simulated_ms"` // rounded down to whole seconds for each seed
	Events      uint64         `json:"events"`
	Entries     int            `json:"entries"`
	Elections   int            `json:"elections"`
	Starts      int            `json:"starts"`
	Checkpoints int            `json:"checkpoints"`
	Faults      map[string]int `json:"faults"`
	Recoveries  map[string]int `json:"recoveries"`
	Outcomes    map[string]int `json:"outcomes"`
	Checked     map[string]int `json:"checked"` // the audits and the calls of resolve or cancel
}

func oldCountsOf(c sim.Counts, events uint64) oldCounts {
	bank := c["bank"]
	out := oldCounts{
		SimulatedMs: 1000 * bank["simulated seconds"], Events: events, Entries: bank["log entries"],
		Elections: bank["elections"], Starts: bank["starts of servers"], Checkpoints: bank["checkpoints"],
		Faults: map[string]int{}, Recoveries: map[string]int{}, Outcomes: map[string]int{},
		Checked: map[string]int{
			"audit": c["audit"]["proven"], "audit that came to nothing": c["audit"]["came to nothing"],
			"audit number that proved nothing": c["audit"]["number that proved nothing"],
		},
	}
	maps.Copy(out.Faults, c["fault"])
	maps.Copy(out.Recoveries, c["recovery"])
	maps.Copy(out.Outcomes, c["transfer"])
	for outcome, n := range c["resolve or cancel"] {
		out.Checked["resolve or cancel "+outcome] = n
	}
	return out
}

// oldFailure is a seed that failed.
type oldFailure struct {
	Seed      uint64           `json:"seed"`
	Shape     string           `json:"shape"`
	Violation *sim.Violation   `json:"violation"`
	Fired     []*sim.Violation `json:"fired,omitempty"`
	TraceHash string           `json:"trace_hash"`
	Repeat    string           `json:"repeat"`
	Marks     []string         `json:"marks"`
	oldCounts
}

// oldSimResult is the JSON output of raftbank sim.
type oldSimResult struct {
	OK             bool    `json:"ok"`
	FirstSeed      uint64  `json:"first_seed"`
	Seconds        float64 `json:"seconds"`
	SeedsPerSecond float64 `json:"seeds_per_second"`
	Interrupted    bool    `json:"interrupted,omitempty"`
	Totals         struct {
		Seeds  int `json:"seeds"`
		Failed int `json:"failed"`
		oldCounts
	} `json:"totals"`
	Failures     []oldFailure `json:"failures"`
	NeverReached []string     `json:"never_reached"`
}

func (a *oldApp) oldSim(ctx context.Context, p simArgs) error {
	runner, started := *a.App, time.Now()
	if a.json() {
		runner.Out = a.Err // the trace must not be part of the JSON value
	}
	out, err := runner.runSeeds(ctx, p)
	if err != nil && !errors.Is(err, context.Canceled) {
		return err
	}
	v := oldSimResult{FirstSeed: p.options.Seed, Seconds: time.Since(started).Seconds(), Interrupted: err != nil, Failures: []oldFailure{}}
	v.OK, v.SeedsPerSecond = len(out.failures) == 0 && !v.Interrupted, float64(out.seeds)/max(v.Seconds, 1e-9)
	v.Totals.Seeds, v.Totals.Failed, v.Totals.oldCounts = out.seeds, len(out.failures), oldCountsOf(out.counts, out.events)
	v.NeverReached = slices.DeleteFunc(list(sim.Marks()), func(m string) bool { return out.reached[m] })
	for _, r := range out.failures {
		v.Failures = append(v.Failures, oldFailure{r.Seed, r.Shape, r.Violation, r.Fired, r.TraceHash, r.Repeat, list(r.Marks), oldCountsOf(r.Counts, r.Events)})
	}
	return a.answer(v, out.ending(p, v.Interrupted), func() {
		a.grid([]string{"what", "item", ">count"}, out.rows())
		a.summary("%s from %d, %d failed, in %.1f s: %.2f seeds/s", plural(out.seeds, "seed"), v.FirstSeed, len(v.Failures), v.Seconds, v.SeedsPerSecond)
	})
}

// oldBug is how a planted bug was caught.
type oldBug struct {
	Name       string         `json:"name"`
	What       string         `json:"what"`
	Model      string         `json:"model,omitempty"`
	Caught     bool           `json:"caught"`
	Tried      int            `json:"tried"`
	Seed       uint64         `json:"seed"`
	DurationMs int64          `json:"duration_ms"`
	Faults     []string       `json:"faults"`
	Checkers   []string       `json:"checkers"`
	Violation  *sim.Violation `json:"violation"`
	Repeat     string         `json:"repeat"`
}

// oldChecker is a checker with a planted bug that it catches.
type oldChecker struct {
	Check      string `json:"check"`
	What       string `json:"what"` // the bug
	Bug        string `json:"bug"`
	Seed       uint64 `json:"seed"`
	DurationMs int64  `json:"duration_ms"`
	Caught     bool   `json:"caught"`
}

// oldPlantedResult is the JSON output of raftbank sim --planted.
type oldPlantedResult struct {
	OK       bool         `json:"ok"`
	Seconds  float64      `json:"seconds"`
	Seeds    int          `json:"seeds"`
	Bugs     []oldBug     `json:"bugs"`
	Checkers []oldChecker `json:"checkers"` // only if every bug was planted
}

func (a *oldApp) oldPlanted(ctx context.Context, p *plantedArgs) error {
	started := time.Now()
	found, err := a.findCatches(ctx, p)
	if err != nil {
		return err
	}
	err = p.keep(found)
	v := oldPlantedResult{OK: err == nil, Seconds: time.Since(started).Seconds(), Seeds: p.seeds, Checkers: []oldChecker{}}
	for _, c := range found {
		info, _ := planted.Named(c.bug)
		b := oldBug{Name: c.bug, What: info.What, Model: info.Model, Tried: c.tried, DurationMs: c.options.DurationMs, Faults: list(c.options.Faults), Checkers: list(c.fired())}
		if c.report != nil {
			b.Caught, b.Seed, b.Violation, b.Repeat = true, c.report.Seed, c.report.Violation, c.report.Repeat
		}
		v.Bugs = append(v.Bugs, b)
	}
	var rows [][]string
	for _, check := range sim.Checks() {
		if p.bugs != nil {
			break
		}
		c, caught := oldChecker{Check: string(check)}, "no"
		if i := slices.IndexFunc(v.Bugs, func(b oldBug) bool { return slices.Contains(b.Checkers, c.Check) }); i >= 0 {
			b := &v.Bugs[i]
			c, caught = oldChecker{c.Check, b.What, b.Name, b.Seed, b.DurationMs, true}, "yes"
		}
		v.Checkers, rows = append(v.Checkers, c), append(rows, []string{c.Check, c.Bug, strconv.FormatUint(c.Seed, 10), caught})
	}
	return a.answer(v, err, func() {
		a.grid(catchColumns, catchRows(found))
		if len(rows) > 0 {
			a.grid([]string{"checker alone", "planted bug", ">seed", "caught"}, rows)
		}
	})
}

// releasedBudget is how many seeds a replay tried up to version 0.4.0: the recorded one, and 40 more.
const releasedBudget = 41

// currentProfileLine converts a line that --record wrote up to version 0.4.0. Its fields are the bug,
// seed, duration, seeds tried and checkers, and then any faults and options. In version 0.1.0, a line
// began with its kind; only those of caught bugs are kept. Any other line is returned as it is.
func currentProfileLine(line string) string {
	fields := strings.Split(strings.TrimPrefix(line, "bug\t"), "\t")
	if fields[0] == "checker" || fields[0] == "open" {
		return ""
	}
	if len(fields) < 5 || strings.Contains(line, "--") {
		return line
	}
	line = fmt.Sprintf("%s %d --seed %s --duration %sms", fields[0], releasedBudget, fields[1], fields[2])
	for _, field := range fields[5:] {
		switch field {
		case "splits", "id-check", "books", "cards":
			line += " --" + field
		default:
			line += " --faults " + field
		}
	}
	return line
}
