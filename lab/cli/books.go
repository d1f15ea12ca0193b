package cli

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/support/freeport"
	"raftbank/lab/bench"
	"raftbank/lab/fixtures/process"
)

// booksArgs are the flags of bench books.
type booksArgs struct {
	customers                            []string
	perCustomer, shards, replicas, procs int
	load                                 bench.BooksLoad
	keep, program                        string
}

func booksCommand() command {
	return command{name: "bench books", about: "Measure the trial balance, and payments beside it",
		more: "Run this in the source directory: it builds raftbank, and fills one bank of each\n" +
			"size with the shop workload. It times the month's trial balance, checks its totals,\n" +
			"and compares the latency of a steady load without and during reports.\n" +
			"A million payments take about 0.6 GB on disk for each replica.",
		define: func(a *App, f *flag.FlagSet) func(context.Context, []string) error {
			var p booksArgs
			listFlag(f, &p.customers, "customers", "measure banks of these `SIZES` (default: 100000,1000000)")
			f.IntVar(&p.perCustomer, "payments-each", 10, "`N` payments for each customer")
			f.IntVar(&p.shards, "shards", 3, "`N` clusters")
			f.IntVar(&p.replicas, "replicas", 1, "`N` servers in each cluster")
			f.IntVar(&p.procs, "server-procs", 0, "set GOMAXPROCS of each server to `N` (default: the number of cores)")
			f.IntVar(&p.load.Rate, "rate", 200, "the steady load sends `N` payments per second")
			f.DurationVar(&p.load.Duration, "duration", 10*time.Second, "measure the load for this `TIME` without reports, and at least as long with them")
			f.StringVar(&p.keep, "keep", "", "keep the filled banks below `DIR`, and reuse those that are there (default: delete them)")
			f.StringVar(&p.program, "raftbank", "", "use this `PROGRAM` instead of building it")
			return func(ctx context.Context, _ []string) error { return a.runBooks(ctx, p) }
		}}
}

// sizes checks the flags and returns the sizes of the banks.
func (p *booksArgs) sizes() (sizes []bench.BooksSize, err error) {
	switch {
	case min(p.shards, p.replicas) < 1 || p.shards > 16 || p.replicas > 5:
		return nil, usageError("--shards must be 1 to 16, and --replicas 1 to 5")
	case min(p.perCustomer, p.load.Rate) < 1 || p.load.Duration <= 0 || p.procs < 0:
		return nil, usageError("--payments-each, --rate, --duration and --server-procs must be positive")
	case p.customers == nil:
		p.customers = []string{"100000", "1000000"}
	}
	for _, text := range p.customers {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 || n > loadtest.MaxCustomers {
			return nil, usageError("--customers: invalid size %q: must be from 1 to %d", text, loadtest.MaxCustomers)
		}
		sizes = append(sizes, bench.BooksSize{Customers: n, Payments: n * p.perCustomer})
	}
	return sizes, nil
}

func (a *App) runBooks(ctx context.Context, p booksArgs) error {
	sizes, err := p.sizes()
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "raftlab-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if p.keep == "" {
		p.keep = dir
	}
	if p.program == "" {
		if p.program, err = process.Build(dir, "raftbank"); err != nil {
			return err
		}
	}
	var rows [][]string
	for _, size := range sizes {
		row, err := a.measureBooks(ctx, &p, size)
		if err != nil {
			return err
		}
		rows = append(rows, row)
	}
	bench.Table(a.Out, bench.BooksColumns, rows)
	return nil
}

// measureBooks starts the bank of one size, fills it if that is needed, and measures it.
func (a *App) measureBooks(ctx context.Context, p *booksArgs, size bench.BooksSize) ([]string, error) {
	dir := filepath.Join(p.keep, fmt.Sprintf("%dx%d-%d-%d", p.shards, p.replicas, size.Customers, size.Payments))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	ports, err := freeport.Take(p.shards * p.replicas)
	if err != nil {
		return nil, err
	}
	bank, err := process.NewBank(p.program, dir, loadtest.Topology(p.shards, 3000, ports))
	if err != nil {
		return nil, err
	}
	defer bank.Close()
	if p.procs > 0 {
		bank.Env = []string{fmt.Sprint("GOMAXPROCS=", p.procs)}
	}
	if err := bank.Start(bank.All()...); err != nil {
		return nil, err
	}
	if _, err := bank.Serving(bank.All()...); err != nil {
		return nil, err
	}
	b, err := bench.NewBooksBench(bank, size)
	if err != nil {
		return nil, err
	}
	began := time.Now()
	err = b.Fill(ctx, func(payments int) {
		a.notef("filled to %d of %s in %.0f s", payments, plural(size.Payments, "payment"), time.Since(began).Seconds())
	})
	if err != nil {
		return nil, err
	}
	return b.Measure(ctx, p.load)
}
