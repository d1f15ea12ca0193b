package cli

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"strconv"
	"strings"

	"raftbank/lab/bench"
	"raftbank/lab/planted"
	"raftbank/lab/sim"
)

// plantedMs is the simulated time under faults for a bug without a profile.
const plantedMs = 20_000

// plantedArgs are the flags of planted.
type plantedArgs struct {
	bugs           []string
	seeds          int
	options        sim.Options // Seed is the first seed to try
	record, replay string
}

func plantedCommand() command {
	return command{name: "planted", about: "Plant known bugs and check that the simulator catches them",
		more: "For each bug, the command searches for the first seed that catches it. When\n" +
			"all bugs are planted, every checker must also catch at least one. Run it in a\n" +
			"checkout of raftbank: it builds the source there with the bugs applied.\n\n" +
			"A bug's profile is the flags with which it is simulated. With --record, flags\n" +
			"on the command line are added to the recorded profile. The bugs' own profiles\n" +
			"are in the directory lab/planted/mutations, which you can give as FILE.\n\n" +
			"Exit codes: 0 every bug was caught, 7 a bug survived or a checker caught none.",
		define: func(a *App, f *flag.FlagSet) func(context.Context, []string) error {
			var p plantedArgs
			listFlag(f, &p.bugs, "bugs", "comma-separated `NAMES` of the bugs to plant (default: all, except those that are left to a package test)")
			f.IntVar(&p.seeds, "seeds", 2000, "try at most `COUNT` seeds per bug")
			f.StringVar(&p.record, "record", "", "measure each bug's budget of seeds, and write it with the bug's profile to `FILE`")
			f.StringVar(&p.replay, "replay", "", "catch each bug with its profile in `FILE`, within its budget of seeds")
			simFlags(f, &p.options, "20s, or that of the profile")
			return func(ctx context.Context, _ []string) error { return a.plant(ctx, &p) }
		}}
}

// plant searches for a seed that catches each bug, prints the results, and records them if
// requested.
func (a *App) plant(ctx context.Context, p *plantedArgs) error {
	found, err := a.findCatches(ctx, p)
	if err != nil {
		return err
	}
	bench.Table(a.Out, catchColumns, catchRows(found))
	return p.keep(found)
}

// findCatches searches for a seed that catches each bug.
func (a *App) findCatches(ctx context.Context, p *plantedArgs) ([]catch, error) {
	profiles, err := p.profiles()
	if err != nil {
		return nil, usageError("%v", err)
	}
	h := &hunt{detections: 1}
	if p.record != "" && p.replay == "" {
		h.detections = measuredDetections
	}
	found := make([]catch, len(profiles))
	err = a.inParallel(ctx, len(profiles), func(w *worker, i int) error {
		c, err := h.search(w.run, profiles[i])
		switch {
		case err != nil:
		case c.report != nil:
			a.notef("%s: caught by seed %d after %s: %s", c.bug, c.report.Seed, plural(c.tried, "seed"), strings.Join(c.fired(), ", "))
		default:
			a.notef("%s: NOT caught by %s from %d", c.bug, plural(c.tried, "seed"), c.firstSeed())
		}
		found[i] = c
		return err
	})
	return found, err
}

// profiles returns the profile of each bug that is to be planted.
func (p *plantedArgs) profiles() ([]profile, error) {
	known, err := readProfiles(cmp.Or(p.replay, p.record))
	if err != nil && (p.replay != "" || !errors.Is(err, fs.ErrNotExist)) {
		return nil, err
	}
	names := p.bugs
	if names == nil {
		names = simulatedBugs(known)
	}
	var profiles []profile
	for _, name := range names {
		given := p.options
		given.Planted = name
		if err := given.Validate(); err != nil {
			return nil, err
		}
		recorded, ok := known[name]
		switch {
		case p.replay == "":
			profiles = append(profiles, profile{bug: name, budget: p.seeds, options: amend(recorded.options, p.options)})
		case ok:
			profiles = append(profiles, recorded)
		default:
			return nil, fmt.Errorf("%s has no profile: run `raftlab planted --bugs %[1]s --record %s`", name, p.replay)
		}
	}
	return profiles, nil
}

// simulatedBugs lists the bugs that have a profile, or need one because no package test catches
// them.
func simulatedBugs(known map[string]profile) (names []string) {
	for _, b := range planted.All() {
		_, hasProfile := known[b.Name]
		if hasProfile || !b.HasTest() {
			names = append(names, b.Name)
		}
	}
	return names
}

// amend returns a bug's recorded options, overridden by the options given on the command line.
func amend(recorded, given sim.Options) sim.Options {
	o := recorded
	o.Seed = cmp.Or(given.Seed, o.Seed)
	o.DurationMs = cmp.Or(given.DurationMs, o.DurationMs, plantedMs)
	o.Shards = cmp.Or(given.Shards, o.Shards)
	o.Replicas = cmp.Or(given.Replicas, o.Replicas)
	o.Clients = cmp.Or(given.Clients, o.Clients)
	o.Splits = o.Splits || given.Splits
	o.IDCheck = o.IDCheck || given.IDCheck
	o.Pack = o.Pack || given.Pack
	o.Rot = o.Rot || given.Rot
	o.Books = o.Books || given.Books
	o.Cards = o.Cards || given.Cards
	o.Conditions = o.Conditions || given.Conditions
	o.Actors = o.Actors || given.Actors
	if given.Faults != nil {
		o.Faults = given.Faults
	}
	if given.Checkers != nil {
		o.Checkers = given.Checkers
	}
	return o
}

// keep records the catches if --record asks for it, and fails if a bug survived.
func (p *plantedArgs) keep(found []catch) error {
	if p.record != "" {
		if err := recordProfiles(p.record, found); err != nil {
			return err
		}
	}
	if missing := uncaught(found, p.bugs == nil); len(missing) > 0 {
		return failure(exitViolation, "bugs that survived, or checkers that caught none: %s", strings.Join(missing, ", "))
	}
	return nil
}

// uncaught lists the bugs that no seed caught and, if all bugs were planted, the checkers that
// caught none. A checker counts even if others fired too: checkers do not affect a run, so it would
// also have fired alone.
func uncaught(found []catch, all bool) (missing []string) {
	fired := map[string]bool{}
	for _, c := range found {
		if c.report == nil {
			missing = append(missing, c.bug)
		}
		for _, check := range c.fired() {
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
		if c.report != nil {
			seed = strconv.FormatUint(c.report.Seed, 10)
		}
		b, _ := planted.Named(c.bug)
		rows = append(rows, []string{c.bug, b.What, strconv.Itoa(c.tried), seed, strings.Join(c.fired(), " ")})
	}
	return rows
}
