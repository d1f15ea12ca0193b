package main

import (
	"context"
	"fmt"
	"slices"

	"raftbank/lab/bench"
)

// thisVersion names the program that was built from the working tree.
const thisVersion = "this version"

// benchContender returns a contender that runs a program's bench command.
func benchContender(name, program string, args ...string) *contender {
	return &contender{Name: name, run: func(ctx context.Context, seed uint64) (*result, error) {
		r, err := bench.Measure(ctx, program, slices.Concat(args, []string{"--seed", fmt.Sprint(seed)}))
		if err == nil && r.Committed == 0 {
			err = fmt.Errorf("no payment committed: %v", r.Causes)
		}
		return &result{Bench: r}, err
	}}
}

// againstRelease compares shop batches on one cluster with the last release, on a new bank in each run.
// Each program is its own client.
func (s *sitting) againstRelease(ctx context.Context) error {
	old, err := s.release()
	if err != nil {
		return err
	}
	load := bench.Row{Shards: 1, Options: shopLoad(s.o, shopBatch, shopBatchesInFlight)}
	load.Options.Customers = max(s.o.customers/10, 1)
	own := benchContender(thisVersion, s.o.raftbank, load.Args()...)
	release := benchContender(lastVersion, old, load.Args()...)
	s.alternate(ctx, s.o.runs, own, release)
	t := newTable("Shop batches against "+release.Name, "Measure", ">Ratio: median (range)")
	t.add("Payments per second", ratio(own, release, (*result).rate))
	t.add("Payments per CPU second", ratio(release, own, (*result).totalUs))
	t.add("Peak memory of a server", ratio(own, release, func(r *result) float64 { return float64(*r.Bench.PeakRSSBytes) }))
	s.print(t, rateTable("Shop batches", own, release))
	return nil
}
