package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"raftbank/internal/frontend/loadtest"
	"raftbank/lab/bench"
)

// The sections in this file compare with earlier releases. Each program is its own client.

// thisVersion names the program that was built from the working tree.
const thisVersion = "this version"

// benchContender returns a contender that runs a program's bench command.
func benchContender(name, program string, system *system, args ...string) *contender {
	return &contender{Name: name, system: system, run: func(ctx context.Context, seed uint64) (*result, error) {
		r, err := bench.Measure(ctx, program, slices.Concat(args, []string{"--seed", fmt.Sprint(seed)}))
		if err == nil && r.Committed == 0 {
			err = fmt.Errorf("no payment committed: %v", r.Causes)
		}
		return &result{Bench: r}, err
	}}
}

// plain compares plain transfers in large batches, within one cluster and between two.
func (s *sitting) plain(ctx context.Context) error {
	old, err := s.release(plainRelease)
	if err != nil {
		return err
	}
	t := newTable("Plain transfers against "+versionOf[plainRelease], "Ratio: median (range)", ">During the load", ">With deferred work")
	var all []*contender
	for i, load := range [][]string{{"--batch", "8190"}, {"--batch", "4096", "--cross", "100"}} {
		name := clustersText(i + 1)
		var pair []*contender
		for _, v := range []build{{thisVersion, s.o.raftbank}, {versionOf[plainRelease], old}} {
			b, err := s.startBank(ctx, v.program, i+1, 3)
			if err != nil {
				return err
			}
			args := []string{"bench", "--config", b.servers.Config, "--in-flight", "4", "--warmup", s.o.warmup.String(), "--duration", s.o.duration.String()}
			pair = append(pair, benchContender(name+", "+v.name, v.program, &b.system, append(args, load...)...))
		}
		s.alternate(ctx, s.o.runs, pair...)
		s.cleanUp()
		t.add(name, ratio(pair[0], pair[1], func(r *result) float64 { return r.Bench.TPS }), ratio(pair[0], pair[1], (*result).rate))
		all = append(all, pair...)
	}
	s.print(t, rateTable("Plain transfers in batches", all...))
	return nil
}

// againstRelease compares shop batches on one cluster with the last release, on a new bank in each run.
func (s *sitting) againstRelease(ctx context.Context) error {
	old, err := s.release(lastRelease)
	if err != nil {
		return err
	}
	load := bench.Row{Shards: 1, Options: shopLoad(s.o, shopBatch, shopBatchesInFlight)}
	load.Options.Customers = max(s.o.customers/10, 1)
	own := benchContender(thisVersion, s.o.raftbank, nil, load.Args()...)
	release := benchContender(versionOf[lastRelease], old, nil, load.Args()...)
	s.alternate(ctx, s.o.runs, own, release)
	t := newTable("Shop batches against "+release.Name, "Measure", ">Ratio: median (range)")
	t.add("Payments per second", ratio(own, release, (*result).rate))
	t.add("Payments per CPU second", ratio(release, own, (*result).totalUs))
	t.add("Peak memory of a server", ratio(own, release, func(r *result) float64 { return float64(*r.Bench.PeakRSSBytes) }))
	s.print(t, rateTable("Shop batches", own, release))
	return nil
}

// latencyCustomers are so few that the warm-up fills the name cache of a release that starts cold.
const latencyCustomers = 100

// latency compares the p50 of a lone caller, and that of an open loop at a tenth of the capacity.
func (s *sitting) latency(ctx context.Context) error {
	old, err := s.release(lastRelease)
	if err != nil {
		return err
	}
	t := newTable("Latency", "Load", ">p50, ms", ">p50 of "+versionOf[lastRelease]+", ms", ">Ratio: median (range)")
	for _, clusters := range clusterCounts {
		lone := bench.Row{Shards: clusters, Options: shopLoad(s.o, 1, 1)}
		lone.Options.Customers, lone.Options.Duration = latencyCustomers, s.o.duration/3
		open := lone
		open.HTTP, open.Options.InFlight = true, shopCallers
		capacity, err := bench.Measure(ctx, s.o.raftbank, open.Args())
		if err != nil {
			return err
		}
		open.Options.Rate = max(float64(int(capacity.TPS/10)), 1)
		s.compareLatency(ctx, t, clustersText(clusters)+", lone caller, Go client", old, lone)
		s.compareLatency(ctx, t, fmt.Sprintf("%s, open loop at %s/s, HTTP", clustersText(clusters), number(open.Options.Rate)), old, open)
	}
	s.print(t)
	return nil
}

// compareLatency adds the rows of one load. In a bank of several clusters, this version also runs
// without the id check.
func (s *sitting) compareLatency(ctx context.Context, t *table, name, old string, load bench.Row) {
	release := benchContender(name+", "+versionOf[lastRelease], old, nil, load.Args()...)
	own := []*contender{benchContender(name, s.o.raftbank, nil, load.Args()...)}
	if load.Shards > 1 {
		own = append(own, benchContender(name+", without the id check", s.o.raftbank, nil, append(load.Args(), "--skip-id-check")...))
	}
	s.alternate(ctx, s.o.runs, slices.Insert(slices.Clone(own), 1, release)...)
	for _, c := range own {
		t.add(c.Name, number(c.median((*result).p50Us)/1000), number(release.median((*result).p50Us)/1000), ratio(c, release, (*result).p50Us))
	}
}

// idle compares the CPU use of raftbank start without any load.
func (s *sitting) idle(ctx context.Context) error {
	old, err := s.release(previousRelease)
	if err != nil {
		return err
	}
	var pair []*contender
	for _, v := range [][2]string{{thisVersion, s.o.raftbank}, {versionOf[previousRelease], old}} {
		b, err := s.startDefault(ctx, v[1])
		if err != nil {
			return err
		}
		pair = append(pair, &contender{Name: "idle, " + v[0], system: b, run: func(ctx context.Context, _ uint64) (*result, error) {
			if _, err := cpuPercent(ctx, b.pids, s.o.warmup); err != nil {
				return nil, err
			}
			percent, err := cpuPercent(ctx, b.pids, s.o.duration)
			return &result{IdlePercent: percent}, err
		}})
	}
	s.alternate(ctx, s.o.runs, pair...)
	percent := func(r *result) float64 { return r.IdlePercent }
	t := newTable("An idle default bank", ">CPU use, % of one core", ">Of "+versionOf[previousRelease], ">Ratio: median (range)")
	t.add(number(pair[0].median(percent)), number(pair[1].median(percent)), ratio(pair[0], pair[1], percent))
	s.print(t)
	return nil
}

// cpuPercent watches processes for a while, and returns the share of one core that they used.
func cpuPercent(ctx context.Context, pids []int, while time.Duration) (float64, error) {
	began := time.Now()
	before, err := loadtest.ProcessUsage(pids...)
	if err != nil {
		return 0, err
	}
	select {
	case <-ctx.Done():
		return 0, ctx.Err()
	case <-time.After(while):
	}
	took := time.Since(began)
	after, err := loadtest.ProcessUsage(pids...)
	return 100 * float64(after[loadtest.UsageCPU]-before[loadtest.UsageCPU]) / 1e6 / took.Seconds(), err
}
