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

// bankContenders are the loads on one bank.
type bankContenders struct {
	bank                              *bank
	batches, batchesHTTP, singlesHTTP *contender
}

// shop compares raftbank with PostgreSQL, in runs that are long enough for checkpoints.
func (s *sitting) shop(ctx context.Context) error {
	fair, err := s.startPostgres(ctx, "Fair PostgreSQL", pgFair, s.long)
	if err != nil {
		return err
	}
	minimal, err := s.startPostgres(ctx, "Minimal PostgreSQL", pgSync, s.long)
	if err != nil {
		return err
	}
	one, err := s.startContenders(ctx, 1, s.long)
	if err != nil {
		return err
	}
	three, err := s.startContenders(ctx, 3, s.long)
	if err != nil {
		return err
	}
	// The order puts the two runs of a pair close together.
	batches := []*contender{one.batchesHTTP, one.batches, fair.batches, minimal.batches, three.batches, three.batchesHTTP}
	singles := []*contender{one.singlesHTTP, fair.singles, minimal.singles, three.singlesHTTP}
	s.alternate(ctx, s.o.runs, batches...)
	s.alternate(ctx, s.o.runs, singles...)

	ratios := newTable("Shop workload: ratios", "Load", ">Against the fair PostgreSQL", ">Against the minimal one")
	compare := func(c, fair, minimal *contender) {
		ratios.add(c.Name, rateRatio(c, fair, (*result).rate), rateRatio(c, minimal, (*result).rate))
	}
	for _, b := range []*bankContenders{one, three} {
		compare(b.batches, fair.batches, minimal.batches)
		compare(b.batchesHTTP, fair.batches, minimal.batches)
		compare(b.singlesHTTP, fair.singles, minimal.singles)
	}
	s.print(rateTable("Shop workload", slices.Concat(batches, singles)...), ratios, bankTable(one, three))
	return errors.Join(s.postgresTable(ctx, fair, minimal), one.bank.check(ctx), three.bank.check(ctx))
}

func (s *sitting) startContenders(ctx context.Context, clusters int, duration time.Duration) (*bankContenders, error) {
	batches := shopLoad(s.o, shopBatch, shopBatchesInFlight)
	batches.Duration = duration
	singles := shopLoad(s.o, 1, shopCallers)
	singles.Duration = duration
	b, err := s.startShop(ctx, s.o.raftbank, replicated(clusters), batches)
	if err != nil {
		return nil, err
	}
	s.logf("warming the HTTP server")
	if err := s.serveHTTP(ctx, b, batches); err != nil {
		return nil, err
	}
	name := clustersText(clusters)
	return &bankContenders{
		bank:        b,
		batches:     b.contender(name+", batches from Go", batches, false),
		batchesHTTP: b.contender(name+", batches over HTTP", batches, true),
		singlesHTTP: b.contender(name+", single payments over HTTP", singles, true),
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

// bankTable shows that the name caches were warm, and the memory.
func bankTable(banks ...*bankContenders) *table {
	t := newTable("Shop workload: name lookups and memory", "Bank", ">Misses, %", ">Peak memory of a process, MiB")
	misses := func(r *result) float64 { return 100 * measured(r.Bench.NameMissShare) }
	for _, b := range banks {
		var peak uint64
		for _, r := range slices.Concat(b.batches.Runs, b.singlesHTTP.Runs) {
			peak = max(peak, r.PeakBytes)
		}
		t.add(clustersText(len(b.bank.servers.Topology.Clusters)), number(b.batches.median(misses)), number(float64(peak>>20)))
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
