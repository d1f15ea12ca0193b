package main

import (
	"context"
	"errors"
	"fmt"
	"math"

	"raftbank/internal/frontend/loadtest"
)

const (
	// A run under a quota counts only if its busiest server was throttled in this share of the periods.
	// Otherwise the machine or the client was the limit.
	minThrottled = 0.9
	quotaTries   = 3
	// minQuotaPercent is the kernel's smallest quota, 1 ms in each period.
	minQuotaPercent = 100 * 1000 / quotaPeriodUs
)

var errNotThrottled = errors.New("the quota was not the limit")

// capacityBench measures what banks of one to three clusters carry if all servers are equally fast.
type capacityBench struct {
	*sitting
	percent int // of a core for each server; 0: there are no quotas, and the capacity is estimated
	banks   []*bank
	rows    []capacityRow
}

// capacityRow is a load, and the load on one cluster that it is compared with.
type capacityRow struct{ own, base *contender }

func (s *sitting) capacity(ctx context.Context) error {
	b := &capacityBench{sitting: s, percent: s.quotaPercent}
	probe, err := newCPUGroup()
	if err != nil {
		s.logf("cannot set CPU quotas, so the capacity is estimated: %v", err)
		b.percent = 0
	} else if err := probe.remove(); err != nil {
		return err
	}
	if err := b.start(ctx); err != nil {
		return err
	}
	var all []*contender
	for _, row := range b.rows {
		all = append(all, row.own)
	}
	s.alternate(ctx, s.o.runs, all...)
	s.print(b.table())
	var errs []error
	for _, bank := range b.banks {
		errs = append(errs, bank.check(ctx))
	}
	return errors.Join(errs...)
}

// start starts the banks and lists their loads.
func (b *capacityBench) start(ctx context.Context) error {
	old, err := b.release()
	if err != nil {
		return err
	}
	released, _, err := b.startLoads(ctx, old, 1)
	if err != nil {
		return err
	}
	released.Name += ", " + lastVersion
	var shop, sales [3]*contender
	for i := range shop {
		shop[i], sales[i], err = b.startLoads(ctx, b.o.raftbank, i+1)
		if err != nil {
			return err
		}
	}
	b.rows = []capacityRow{{released, shop[0]}}
	for _, loads := range [][3]*contender{shop, sales} {
		for _, c := range loads {
			b.rows = append(b.rows, capacityRow{c, loads[0]})
		}
	}
	return nil
}

// startLoads starts a bank. Each of its clusters takes part in as many payments at a time as a single one.
func (b *capacityBench) startLoads(ctx context.Context, program string, clusters int) (shop, sales *contender, err error) {
	groups, err := b.makeGroups(3 * clusters) // first, so that they are removed after their servers
	if err != nil {
		return nil, nil, err
	}
	load := shopLoad(b.o, shopBatch, shopBatchesInFlight)
	load.Customers = max(load.Customers/10, 1)
	load.Duration = b.long
	bank, err := b.startShop(ctx, program, replicated(clusters), load)
	if err != nil {
		return nil, nil, err
	}
	b.banks = append(b.banks, bank)
	for i, g := range groups {
		if err := g.add(bank.pids[i]); err != nil {
			return nil, nil, err
		}
	}
	// share is the part of the payments in which one cluster takes part.
	contend := func(name string, target loadtest.Target, share float64) *contender {
		load := load
		load.InFlight = int(math.Round(shopBatchesInFlight / share))
		return &contender{Name: name + ", " + clustersText(clusters), system: &bank.system, run: func(ctx context.Context, seed uint64) (*result, error) {
			load.Seed = seed
			return b.underQuota(groups, func() (*result, error) { return runOn(ctx, target, bank.servers.Topology, load) })
		}}
	}
	n := float64(clusters)
	shop = contend("Shop", bank.target, (2*n-1)/(n*n))
	if program != b.o.raftbank { // the earlier release is compared only with direct payments
		return shop, nil, nil
	}
	load.Workload = loadtest.Sales
	target, err := b.openSales(ctx, bank, load)
	return shop, contend("Sales accounts", target, 1/n), err
}

// makeGroups returns no groups if there are no quotas.
func (b *capacityBench) makeGroups(servers int) (groups cpuGroups, err error) {
	for b.percent > 0 && len(groups) < servers {
		g, err := newCPUGroup()
		if err != nil {
			return nil, err
		}
		groups = append(groups, g)
		b.cleanups = append(b.cleanups, func() {
			if err := g.remove(); err != nil {
				b.fail(err)
			}
		})
	}
	return groups, nil
}

// underQuota makes one run, and returns errNotThrottled if it does not count.
func (b *capacityBench) underQuota(groups cpuGroups, run func() (*result, error)) (r *result, err error) {
	if b.percent == 0 {
		return run()
	}
	throttled, err := groups.limited(b.percent, func() (err error) {
		r, err = run()
		return err
	})
	if err != nil {
		return nil, err
	}
	if throttled < minThrottled {
		return nil, fmt.Errorf("%w: the busiest server was throttled in %.0f%% of the periods; lower --quota", errNotThrottled, 100*throttled)
	}
	r.Throttled = throttled
	return r, nil
}

// rate is the payments per second under the quota, at which the deferred work is done too. Without
// a quota it is the estimate for one core.
func (b *capacityBench) rate(r *result) float64 {
	if b.percent == 0 {
		return r.estimatedRate()
	}
	deferredSeconds := r.BusiestDeferredUs / 1e6 * 100 / float64(b.percent)
	return r.payments() / (r.loadSeconds() + deferredSeconds)
}

func (b *capacityBench) table() *table {
	title := fmt.Sprintf("Capacity with %d%% of a core for each server", b.percent)
	if b.percent == 0 {
		title = "Capacity with a core for each server, estimated from the busiest server"
	}
	t := newTable(title, "Load", ">Payments/s", ">Against one cluster", ">By pair: median (range)")
	for _, row := range b.rows {
		c := row.own
		rate := c.overall(b.rate)
		t.add(c.Name, number(rate), number(rate/row.base.overall(b.rate)), ratio(c, row.base, b.rate))
	}
	return t
}
