package cli

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"io/fs"
	"strconv"
	"strings"
	"time"

	"raftbank/lab/bench"
	"raftbank/lab/planted"
	"raftbank/lab/sim"
)

// moreSeeds is how many more seeds a replay tries if the recorded one catches nothing any more.
const moreSeeds = 40

// plantedArgs are the flags of planted.
type plantedArgs struct {
	bugs           []string
	seeds          int
	options        sim.Options // with the first seed
	record, replay string
}

func plantedCommand() command {
	return command{name: "planted", about: "Plant known bugs and check that the simulator catches them",
		more: "For each bug, the command searches for the first seed that catches it. When\n" +
			"all bugs are planted, every checker must also catch at least one. Run it in a\n" +
			"checkout of raftbank: it builds the source there with the bugs applied.\n\n" +
			"Exit codes: 0 every bug was caught, 7 a bug survived or a checker caught none.",
		define: func(a *App, f *flag.FlagSet) func(context.Context, []string) error {
			var p plantedArgs
			listFlag(f, &p.bugs, "bugs", "comma-separated `NAMES` of the bugs to plant (default: all, except those that are left to a package test)")
			f.IntVar(&p.seeds, "seeds", 2000, "try at most `COUNT` seeds per bug")
			f.StringVar(&p.record, "record", "", "write the seeds that caught the bugs to `FILE`")
			f.StringVar(&p.replay, "replay", "", "run the seeds in `FILE`, and up to 40 more for a bug that survives")
			simFlags(f, &p.options, 20*time.Second)
			return func(ctx context.Context, _ []string) error { return a.plant(ctx, &p) }
		}}
}

// catch is a planted bug with the seed that catches it.
type catch struct {
	bug    string
	seed   uint64
	ms     int64    // of the run, under faults
	faults []string // the only kinds; none: what the seed draws
	splits bool     // the bank grows in the run
	ids    bool     // the clients check their ids
	books  bool     // the clients keep the company's books
	cards  bool     // the clients book card messages
	tried  int      // seeds until it was caught, or all
	fired  []string // checkers that fired, in order; none: it was not caught

	report *sim.Report // of the catching run; nil: not run by this process
}

// plant looks for a seed for each bug, prints how it was caught, and keeps it.
func (a *App) plant(ctx context.Context, p *plantedArgs) error {
	found, err := a.findCatches(ctx, p)
	if err != nil {
		return err
	}
	bench.Table(a.Out, catchColumns, catchRows(found))
	return p.keep(found)
}

// findCatches searches for, or replays, a catching seed for each bug.
func (a *App) findCatches(ctx context.Context, p *plantedArgs) ([]catch, error) {
	names := p.bugs
	if names == nil {
		for _, b := range planted.All() {
			if _, byTest := planted.CaughtBy(b.Bug); !byTest {
				names = append(names, b.Name)
			}
		}
	}
	for _, name := range names {
		if err := (sim.Options{Planted: name, Faults: p.options.Faults}).Validate(); err != nil {
			return nil, usageError("%v", err)
		}
	}
	known, err := readCatches(cmp.Or(p.replay, p.record))
	if err != nil && (p.replay != "" || !errors.Is(err, fs.ErrNotExist)) {
		return nil, usageError("%v", err)
	}
	found := make([]catch, len(names))
	err = a.inParallel(ctx, len(names), func(w *worker, i int) error {
		c := &found[i]
		*c = known[names[i]]
		first, seeds := c.seed, 1+moreSeeds
		switch {
		case p.replay == "": // what caught the bug before is tried first: that seed, under those faults
			first, seeds = cmp.Or(p.options.Seed, c.seed, 1), p.seeds
			*c = catch{bug: names[i], ms: p.options.DurationMs, faults: c.faults, splits: c.splits || p.options.Splits, ids: c.ids || p.options.IDCheck, books: c.books || p.options.Books, cards: c.cards || p.options.Cards}
			if len(p.options.Faults) > 0 {
				c.faults = p.options.Faults
			}
		case c.bug == "":
			return usageError("no seed is recorded for %s: run `make planted`", names[i])
		}
		err := c.search(w, first, seeds)
		switch {
		case err != nil:
		case len(c.fired) > 0:
			a.notef("%s: caught by seed %d after %s: %s", c.bug, c.seed, plural(c.tried, "seed"), strings.Join(c.fired, ", "))
		default:
			a.notef("%s: NOT caught by %s from %d", c.bug, plural(c.tried, "seed"), first)
		}
		return err
	})
	return found, err
}

// keep records the catches if --record asks for it, and fails if a bug survived.
func (p *plantedArgs) keep(found []catch) error {
	if p.record != "" {
		if err := recordCatches(p.record, found); err != nil {
			return err
		}
	}
	if missing := uncaught(found, p.bugs == nil); len(missing) > 0 {
		return failure(exitViolation, "bugs that survived, or checkers that caught none: %s", strings.Join(missing, ", "))
	}
	return nil
}

// search runs seeds from first on until one catches the bug, and does not fail without it.
func (c *catch) search(w *worker, first uint64, seeds int) error {
	o := sim.Options{DurationMs: c.ms, Faults: c.faults, Splits: c.splits, IDCheck: c.ids, Books: c.books, Cards: c.cards, KeepGoing: true}
	c.fired = nil
	for c.tried = 0; c.tried < seeds && len(c.fired) == 0; {
		c.seed = first + uint64(c.tried)
		c.tried++
		o.Seed, o.Planted = c.seed, c.bug
		r, err := w.run(o)
		if err == nil && r.Violation != nil {
			o.Planted = ""
			var sound *sim.Report
			if sound, err = w.run(o); err == nil && sound.Violation == nil {
				c.report = r
				for _, v := range r.Fired {
					c.fired = append(c.fired, string(v.Check))
				}
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// uncaught lists the bugs that no seed caught and, if all were planted, the checkers that caught none. A checker that fires
// beside others would fire alone: none changes what happens in a run.
func uncaught(found []catch, all bool) (missing []string) {
	fired := map[string]bool{}
	for _, c := range found {
		if len(c.fired) == 0 {
			missing = append(missing, c.bug)
		}
		for _, check := range c.fired {
			fired[check] = true
		}
	}
	for _, check := range sim.Checks() {
		if all && !fired[string(check)] {
			missing = append(missing, "checker "+string(check))
		}
	}
	return missing
}

// catchColumns is the header of catchRows.
var catchColumns = []string{"planted bug", "what", ">seeds", ">seed", "checkers that fired"}

// catchRows lists how the bugs were caught.
func catchRows(found []catch) (rows [][]string) {
	for _, c := range found {
		seed := "-"
		if len(c.fired) > 0 {
			seed = strconv.FormatUint(c.seed, 10)
		}
		b, _ := planted.Named(c.bug)
		rows = append(rows, []string{c.bug, b.What, strconv.Itoa(c.tried), seed, strings.Join(c.fired, " ")})
	}
	return rows
}
