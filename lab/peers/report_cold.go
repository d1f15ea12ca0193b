package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"raftbank/internal/frontend/loadtest"
)

const (
	coldPaymentRate = 200
	coldInFlight    = 1024 // more than are due within readDeadline
	refundInterval  = 100 * time.Millisecond
)

// coldVariant is one table of payments beside readers, on slow disks with a cold page cache.
type coldVariant struct {
	title  string
	shop   bool     // shop payments and refunds, instead of plain transfers
	shared bool     // reads and writes have one budget
	flags  []string // of the servers
}

var (
	coldPlain  = coldVariant{title: "Plain transfers"}
	coldText   = coldVariant{title: "Text ids and refunds", shop: true}
	coldFilter = coldVariant{title: "Text ids and refunds, with an id filter of 1 MiB", shop: true, flags: []string{"--index-filter", "1"}}
	coldBudget = coldVariant{title: "Text ids and refunds, with one budget for reads and writes", shop: true, shared: true}
)

var coldRows = []struct {
	name    string
	readers int
	request func(*application, context.Context) error
}{
	{"No reader", 0, nil},
	{"8 readers of a customer's last 20 lines", 8, (*application).readShortPage},
	{"1 reader of pages of 1,000 lines", 1, (*application).readLongPage},
	{"1 caller sends 1,000 old payments again", 1, (*application).sendAgain},
}

// coldHeader names the first columns of a table: the row, the version, and the cells of payBeside.
var coldHeader = []string{"Beside the payments", "Version", ">p50, ms", ">p99, ms", ">Failed payments", ">Elections", ">Disk reads + writes per second"}

func (c coldVariant) section(s *sitting, ctx context.Context) error {
	t := s.newColdTable(c.title, ">Requests per second (failed)")
	if c.shop {
		t.Header = append(t.Header, ">Refunds of new payments", ">Refunds of old payments")
	}
	return s.onEachVersion(t, func(v build) error {
		b, err := s.startCold(ctx, v, s.history(), c)
		if err != nil {
			return err
		}
		for _, row := range coldRows {
			all := []*callers{{count: row.readers, request: func(ctx context.Context) error { return row.request(b.application, ctx) }}}
			if c.shop {
				all = append(all,
					&callers{count: 1, interval: refundInterval, request: b.refundNew},
					&callers{count: 1, interval: refundInterval, request: b.refundOld})
			}
			cells, err := b.payBeside(ctx, b.target.With(b.load), all...)
			if err != nil {
				return fmt.Errorf("%s: %w", row.name, err)
			}
			for _, others := range all {
				cells = append(cells, others.cell())
			}
			s.addRow(t, append([]string{row.name, v.name}, cells...)...)
		}
		return b.checkRunning(ctx)
	})
}

func (s *sitting) newColdTable(title string, columns ...string) *table {
	title = fmt.Sprintf("%s: %d payments a second, on cold disks of %s IOPS", title, coldPaymentRate, number(float64(s.reads.iops)))
	return newTable(title, slices.Concat(coldHeader, columns)...)
}

// onEachVersion fills a table with one version at a time, and prints it.
func (s *sitting) onEachVersion(t *table, measure func(build) error) error {
	versions, err := s.versions()
	if err != nil {
		return err
	}
	for _, v := range versions {
		err := measure(v)
		s.cleanUp()
		if errors.Is(err, errNoThrottle) || errors.Is(err, context.Canceled) {
			return err
		}
		if err != nil {
			s.fail(fmt.Errorf("%s: %w", v.name, err))
		}
	}
	s.print(t)
	return nil
}

// coldBank is a bank whose servers each have a slow disk.
type coldBank struct {
	*application
	s      *sitting
	disks  []slowDisk
	budget diskBudget
	load   loadtest.Options // the payments
}

func (s *sitting) startCold(ctx context.Context, v build, h history, c coldVariant) (*coldBank, error) {
	disks, err := s.newSlowDisks(replicas * h.clusters)
	if err != nil {
		return nil, err
	}
	a, err := s.startCopy(ctx, v, h, c.flags...)
	if err != nil {
		return nil, err
	}
	for i, d := range disks {
		if err := d.add(a.pids[i]); err != nil {
			return nil, err
		}
	}
	load := loadtest.Options{
		Clients: 1, Batch: 1, InFlight: coldInFlight, Rate: coldPaymentRate, Cross: loadtest.AsPairsFall,
		Warmup: s.o.warmup, Duration: s.reads.phase, Seed: s.o.seed,
	}
	if c.shop {
		load.Workload = loadtest.Shop
		load.Customers = h.customers
	}
	return &coldBank{application: a, s: s, disks: disks, budget: diskBudget{s.reads.iops, c.shared}, load: load}, nil
}

// payBeside makes payments for one phase, while the callers run and the disks are throttled. It
// returns the cells of coldHeader that follow the version.
func (b *coldBank) payBeside(ctx context.Context, target loadtest.Target, all ...*callers) ([]string, error) {
	if err := b.awaitServing(ctx); err != nil {
		return nil, err
	}
	// Connecting fills the client's name cache, which must be over before the callers start.
	session, err := target.Connect(ctx, 0)
	if err != nil {
		return nil, err
	}
	var paid *loadtest.Measured
	var ops []diskOps
	elections, err := b.electionsDuring(func() (err error) {
		ops, err = b.throttled(ctx, func() (err error) {
			var calling sync.WaitGroup
			defer calling.Wait()
			for _, c := range all {
				calling.Go(func() { c.run(ctx, b.load.Warmup+b.load.Duration) })
			}
			paid, err = loadtest.Run(ctx, connectedTarget{session}, b.servers.Topology, b.load, nil)
			return err
		})
		return err
	})
	if err := errors.Join(err, ctx.Err()); err != nil {
		return nil, err
	}
	for _, c := range all {
		if c.failed > 0 {
			b.s.logf("first failed request: %v", c.firstFailure)
		}
	}
	r := &result{Bench: new(paid.Result())}
	latencies := []string{noFigure, noFigure}
	if r.Bench.Committed > 0 {
		latencies = []string{number(r.p50Us() / 1000), number(r.p99Us() / 1000)}
	}
	return append(latencies, fmt.Sprint(r.failed()), fmt.Sprint(elections), busiestDisks(ops)), nil
}

// throttled runs a task on slow, cold disks, and returns each server's operations per second.
func (b *coldBank) throttled(ctx context.Context, task func() error) ([]diskOps, error) {
	ctx, stop := context.WithCancel(ctx)
	ops := make([]diskOps, len(b.disks))
	var throttling errgroup.Group
	for i, d := range b.disks {
		throttling.Go(func() (err error) {
			ops[i], err = d.throttle(ctx, b.servers.DataDir(i+1), b.budget)
			return err
		})
	}
	err := task()
	stop()
	return ops, errors.Join(err, throttling.Wait())
}

// busiestDisks prints the operations of the server that has read most in each cluster.
func busiestDisks(servers []diskOps) string {
	var texts []string
	for cluster := range slices.Chunk(servers, replicas) {
		most := slices.MaxFunc(cluster, func(a, b diskOps) int { return a.reads - b.reads })
		texts = append(texts, fmt.Sprintf("%d + %d", most.reads, most.writes))
	}
	return strings.Join(texts, "; ")
}

// connectedTarget is a target of one open session. It reports no usage, for which it would have to
// wait on a stalled server.
type connectedTarget struct{ session loadtest.Session }

func (t connectedTarget) Connect(context.Context, int) (loadtest.Session, error) {
	return t.session, nil
}

func (connectedTarget) Usage(context.Context) (map[string]uint64, error) { return nil, nil }
