package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"raftbank/internal/frontend/loadtest"
)

// The two loads of the shop workload.
const (
	shopBatch, shopBatchesInFlight = 1000, 4
	shopCallers                    = 64
)

// pgContenders are the loads on one PostgreSQL.
type pgContenders struct {
	name             string
	peer             *postgres
	system           *system
	batches, singles *contender
}

// bankContenders are the loads on one bank. Only the first three are compared with others.
type bankContenders struct {
	bank                       *bank
	batches, cold, singlesHTTP *contender
	batchesHTTP, singles       *contender
}

// shop compares raftbank with PostgreSQL, and a cold name cache with a warm one.
func (s *sitting) shop(ctx context.Context) error {
	fair, err := s.startPostgres(ctx, "Fair PostgreSQL", pgFair, s.o.duration)
	if err != nil {
		return err
	}
	minimal, err := s.startPostgres(ctx, "Minimal PostgreSQL", pgSync, s.o.duration)
	if err != nil {
		return err
	}
	var banks []*bankContenders
	for _, clusters := range clusterCounts {
		b, err := s.startContenders(ctx, clusters)
		if err != nil {
			return err
		}
		banks = append(banks, b)
	}
	one, three := banks[0], banks[1]
	// The order puts the two runs of a pair close together.
	batches := []*contender{one.cold, one.batches, fair.batches, minimal.batches, three.batches, three.cold}
	singles := []*contender{one.singlesHTTP, fair.singles, minimal.singles, three.singlesHTTP}
	s.alternate(ctx, s.o.runs, batches...)
	s.alternate(ctx, s.o.runs, singles...)
	s.alternate(ctx, min(s.o.runs, 2), one.batchesHTTP, three.batchesHTTP, one.singles, three.singles)

	rate := (*result).rate
	ratios := newTable("Shop workload: ratios", "Ratio: median (range)", ">One cluster", ">Three clusters")
	ratios.add("Batches, against the fair PostgreSQL", ratio(one.batches, fair.batches, rate), ratio(three.batches, fair.batches, rate))
	ratios.add("Batches, against the minimal PostgreSQL", ratio(one.batches, minimal.batches, rate), ratio(three.batches, minimal.batches, rate))
	ratios.add("64 callers over HTTP, against the fair PostgreSQL", ratio(one.singlesHTTP, fair.singles, rate), ratio(three.singlesHTTP, fair.singles, rate))
	ratios.add("64 callers over HTTP, against the minimal PostgreSQL", ratio(one.singlesHTTP, minimal.singles, rate), ratio(three.singlesHTTP, minimal.singles, rate))
	ratios.add("Batches, cold name cache against warm", ratio(one.cold, one.batches, rate), ratio(three.cold, three.batches, rate))
	s.print(
		ratios,
		rateTable("Shop workload: batches of 1,000", one.batches, one.cold, one.batchesHTTP, three.batches, three.cold, three.batchesHTTP, fair.batches, minimal.batches),
		rateTable("Shop workload: 64 callers", one.singles, one.singlesHTTP, three.singles, three.singlesHTTP, fair.singles, minimal.singles),
		bankTable(one, three))
	return errors.Join(s.postgresTable(ctx, fair, minimal), one.bank.check(ctx), three.bank.check(ctx))
}

func (s *sitting) startContenders(ctx context.Context, clusters int) (*bankContenders, error) {
	batches, singles := shopLoad(s.o, shopBatch, shopBatchesInFlight), shopLoad(s.o, 1, shopCallers)
	cold := batches
	cold.NameCache = loadtest.Cold
	b, err := s.startShop(ctx, s.o.raftbank, clusters, batches)
	if err != nil {
		return nil, err
	}
	s.logf("warming the HTTP server")
	if err := s.serveHTTP(ctx, b, batches); err != nil {
		return nil, err
	}
	name := clustersText(clusters)
	return &bankContenders{
		bank: b, batches: b.contender(name+", Go client", batches, false), cold: b.contender(name+", Go client, cold name cache", cold, false),
		batchesHTTP: b.contender(name+", HTTP", batches, true),
		singles:     b.contender(name+", Go client", singles, false), singlesHTTP: b.contender(name+", HTTP", singles, true),
	}, nil
}

// startPostgres starts a replicated PostgreSQL, and finds the number of connections with which it
// is fastest in batches. That also fills its caches.
func (s *sitting) startPostgres(ctx context.Context, name, kind string, duration time.Duration) (*pgContenders, error) {
	s.logf("starting %s", name)
	t := topology(s.o, 1)
	started, stop, err := start(ctx, s.o, s.dir, t, kind)
	if err != nil {
		return nil, err
	}
	p := started.(*postgres)
	c := &pgContenders{name: name, peer: p, system: &system{pids: pids(p.servers), caughtUp: p.awaitStandbys}}
	s.cleanups = append(s.cleanups, func() {
		_ = c.system.signal(syscall.SIGCONT) // it may have exited
		stop()
	})
	batches, singles := shopLoad(s.o, shopBatch, 1), shopLoad(s.o, 1, 1)
	singles.Clients = shopCallers
	err = c.system.during(ctx, func() (err error) {
		// The first try only warms up: each page's first change after a checkpoint is expensive.
		batches.Clients, err = fastest(ctx, p, t, batches, []int{2, 1, 2, 4, 8})
		return err
	})
	contend := func(load loadtest.Options) *contender {
		return &contender{Name: fmt.Sprintf("%s, connections: %d", name, load.Clients), system: c.system, run: func(ctx context.Context, seed uint64) (*result, error) {
			load.Seed, load.Duration = seed, duration
			return runOn(ctx, p, t, load)
		}}
	}
	c.batches, c.singles = contend(batches), contend(singles)
	return c, err
}

// bankTable shows that the caches were as cold and as warm as they should be, and the memory.
func bankTable(banks ...*bankContenders) *table {
	t := newTable("Shop workload: name lookups and memory", "Bank", ">Misses when warm, %", ">Misses when cold, %", ">Peak memory of a process, MiB")
	misses := func(r *result) float64 { return 100 * measured(r.Bench.NameMissShare) }
	for _, b := range banks {
		var peak uint64
		for _, r := range slices.Concat(b.batches.Runs, b.singles.Runs) {
			peak = max(peak, r.PeakBytes)
		}
		t.add(clustersText(len(b.bank.servers.Topology.Clusters)), number(b.batches.median(misses)), number(b.cold.median(misses)), number(float64(peak>>20)))
	}
	return t
}

// postgresTable checks the balances in PostgreSQL, and prints its disk space.
func (s *sitting) postgresTable(ctx context.Context, peers ...*pgContenders) error {
	t := newTable("Shop workload: disk space in PostgreSQL", "System", "Version", ">Bytes per payment and replica")
	for _, c := range peers {
		err := c.system.during(ctx, func() error {
			if ok, err := c.peer.check(ctx); !ok {
				return errors.Join(fmt.Errorf("%s: the balances do not match the payments", c.name), err)
			}
			size, err := c.peer.bytesPerPayment(ctx)
			t.add(c.name, c.peer.version(), number(size))
			return err
		})
		if err != nil {
			return err
		}
	}
	s.print(t)
	return nil
}

// sustained repeats two comparisons of the section shop, in runs that are long enough for checkpoints.
func (s *sitting) sustained(ctx context.Context) error {
	fair, err := s.startPostgres(ctx, "Fair PostgreSQL", pgFair, s.long)
	if err != nil {
		return err
	}
	batches, singles := shopLoad(s.o, shopBatch, shopBatchesInFlight), shopLoad(s.o, 1, shopCallers)
	batches.Duration, singles.Duration = s.long, s.long
	one, err := s.startShop(ctx, s.o.raftbank, 1, batches)
	if err != nil {
		return err
	}
	three, err := s.startShop(ctx, s.o.raftbank, 3, batches)
	if err != nil {
		return err
	}
	if err := s.serveHTTP(ctx, three, batches); err != nil {
		return err
	}
	all := []*contender{
		one.contender("1 cluster, batches", batches, false), fair.batches,
		three.contender("3 clusters, 64 callers over HTTP", singles, true), fair.singles,
	}
	t := newTable("Long runs: ratios", "Load", ">Against the fair PostgreSQL: median (range)")
	for pair := range slices.Chunk(all, 2) {
		s.alternate(ctx, s.o.runs, pair...)
		t.add(pair[0].Name, ratio(pair[0], pair[1], (*result).rate))
	}
	s.print(t, rateTable("Long runs", all...))
	return errors.Join(s.postgresTable(ctx, fair), one.check(ctx), three.check(ctx))
}
