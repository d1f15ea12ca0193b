package main

import (
	"context"
	"math"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"raftbank/internal/frontend/loadtest"
)

// The sections in this file measure payments on a large bank while other applications use it.

// load returns the shop workload at the top rate for a number of intervals.
func (l *largeBench) load(intervals int) loadtest.Options {
	load := l.size.load()
	load.Duration = time.Duration(intervals) * l.interval
	return load
}

// contender returns payments beside some readers.
func (l *largeBench) contender(name string, b *protectedBank, load loadtest.Options, beside ...reader) *contender {
	return &contender{Name: name, system: &b.system, run: func(ctx context.Context, seed uint64) (*result, error) {
		load.Seed = seed
		return b.payDuring(ctx, load, func(ctx context.Context, run *busyRun) error {
			group, ctx := errgroup.WithContext(ctx)
			for _, read := range beside {
				group.Go(func() error { return read(&readers{b, l.interval, run}, ctx) })
			}
			<-ctx.Done()
			return group.Wait()
		})
	}}
}

// scenario is a version with the readers that run beside its payments.
type scenario struct {
	build
	beside []reader
}

var allReaders = []reader{(*readers).follow, (*readers).backUp, (*readers).search, (*readers).report}

// busy runs each version at its top rate beside all readers.
func (l *largeBench) busy(ctx context.Context) error {
	return l.compare(ctx, "A large bank at its top rate", l.load(l.s.o.runs), scenario{l.own, allReaders}, scenario{l.release, allReaders})
}

// steady is busy at a fixed rate, for at most three intervals. This version also runs without
// searches and reports.
func (l *largeBench) steady(ctx context.Context) error {
	load := l.load(min(l.s.o.runs, 3))
	load.Rate = float64(l.steadyRate)
	followed := scenario{l.own, []reader{(*readers).follow, (*readers).backUp}}
	followed.name += ", feed and backup only"
	return l.compare(ctx, "A large bank at a steady rate", load, followed, scenario{l.own, allReaders}, scenario{l.release, allReaders})
}

// compare makes one run of each scenario, and checks the bank afterwards.
func (l *largeBench) compare(ctx context.Context, title string, load loadtest.Options, scenarios ...scenario) error {
	var columns []*contender
	defer func() { l.s.print(busyTable(title, columns)) }()
	for _, x := range scenarios {
		b, err := l.startAged(ctx, x.build)
		if err != nil {
			return err
		}
		c := l.contender(x.name, b, load, x.beside...)
		l.s.alternate(ctx, 1, c)
		columns = append(columns, c)
		if err := b.check(ctx); err != nil {
			return err
		}
		l.s.cleanUp()
	}
	return nil
}

// percentile returns a percentile of the finished requests; NaN without any.
func (t *timings) percentile(p int) float64 {
	if len(t.Seconds) == 0 {
		return math.NaN()
	}
	return slices.Sorted(slices.Values(t.Seconds))[(len(t.Seconds)-1)*p/100]
}

// longest includes the request that had not finished. It is NaN for a reader that did not run.
func (t *timings) longest() float64 {
	if len(t.Seconds) == 0 && t.Unfinished == 0 {
		return math.NaN()
	}
	return slices.Max(append([]float64{t.Unfinished}, t.Seconds...))
}

func (r *busyRun) failures() int {
	return len(r.FeedLag.Failures) + len(r.Backups.Failures) + len(r.Searches.Failures) + len(r.Reports.Failures)
}

var busyRows = []struct {
	name string
	figure
}{
	{"Payments per second", (*result).rate},
	{"p50 of a payment, ms", func(r *result) float64 { return r.p50Us() / 1000 }},
	{"p99 of a payment, ms", func(r *result) float64 { return float64(r.Bench.LatencyUs.P99) / 1000 }},
	{"Longest pause of payments, ms", func(r *result) float64 { return 1000 * r.Busy.PauseSeconds }},
	{"Payments without an answer", func(r *result) float64 { return float64(r.Bench.Unavailable + r.Bench.Unknown) }},
	{"Elections", func(r *result) float64 { return float64(r.Busy.Elections) }},
	{"Events read per second", func(r *result) float64 { return float64(r.Busy.Events) / r.Bench.Seconds }},
	{"Median lag of the feed, s", func(r *result) float64 { return r.Busy.FeedLag.percentile(50) }},
	{"Longest lag of the feed, s", func(r *result) float64 { return r.Busy.FeedLag.longest() }},
	{"Backups finished", func(r *result) float64 { return float64(len(r.Busy.Backups.Seconds)) }},
	{"Longest backup, s", func(r *result) float64 { return r.Busy.Backups.longest() }},
	{"Median trial balance, s", func(r *result) float64 { return r.Busy.Reports.percentile(50) }},
	{"Longest trial balance, s", func(r *result) float64 { return r.Busy.Reports.longest() }},
	{"Median search, ms", func(r *result) float64 { return 1000 * r.Busy.Searches.percentile(50) }},
	{"Failed or incomplete reads", func(r *result) float64 { return float64(r.Busy.failures()) }},
	{"Peak memory of a server, MiB", func(r *result) float64 { return float64(r.PeakBytes >> 20) }},
}

// busyTable has a column for each contender.
func busyTable(title string, contenders []*contender) *table {
	t := newTable(title, "Measure")
	for _, c := range contenders {
		t.Header = append(t.Header, ">"+c.Name)
	}
	for _, row := range busyRows {
		cells := []string{row.name}
		for _, c := range contenders {
			cells = append(cells, number(c.median(row.figure)))
		}
		t.add(cells...)
	}
	return t
}
