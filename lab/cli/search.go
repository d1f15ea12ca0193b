package cli

import (
	"context"
	"flag"
	"os"
	"slices"
	"strconv"
	"time"

	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/support/freeport"
	"raftbank/lab/bench"
	"raftbank/lab/fixtures/process"
)

// searchArgs are the flags of bench search.
type searchArgs struct {
	payments                   []string
	shards, replicas, searches int
	dir, program               string
}

func searchCommand() command {
	return command{name: "bench search", about: "Measure search latency as a bank grows",
		more: "Run this in the source directory: it builds raftbank, starts a temporary bank,\n" +
			"and fills it with shop payments. At each size it times several kinds of search.\n" +
			"A million payments take about 0.7 GB on disk for each replica.",
		define: func(a *App, f *flag.FlagSet) func(context.Context, []string) error {
			var p searchArgs
			listFlag(f, &p.payments, "payments", "measure at these ascending `SIZES` (default: 200000)")
			f.IntVar(&p.shards, "shards", 3, "`N` clusters")
			f.IntVar(&p.replicas, "replicas", 1, "`N` servers in each cluster; only leaders answer searches")
			f.IntVar(&p.searches, "searches", 200, "time `N` searches of each kind")
			f.StringVar(&p.dir, "dir", "", "create the temporary bank below `DIR` (default: the system's)")
			f.StringVar(&p.program, "raftbank", "", "use this `PROGRAM` instead of building it")
			return func(ctx context.Context, _ []string) error { return a.runSearch(ctx, p) }
		}}
}

// sizes checks the flags and returns the numbers of payments.
func (p *searchArgs) sizes() (sizes []int, err error) {
	for _, text := range p.payments {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 {
			return nil, usageError("--payments: invalid size %q: must be a positive number", text)
		}
		sizes = append(sizes, n)
	}
	switch {
	case !slices.IsSorted(sizes):
		return nil, usageError("--payments: the sizes must be in ascending order")
	case min(p.shards, p.replicas, p.searches) < 1 || p.shards > 16 || p.replicas > 5:
		return nil, usageError("--shards must be 1 to 16, --replicas 1 to 5, and --searches positive")
	case sizes == nil:
		return []int{200_000}, nil
	}
	return sizes, nil
}

func (a *App) runSearch(ctx context.Context, p searchArgs) error {
	sizes, err := p.sizes()
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp(p.dir, "raftlab-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if p.program == "" {
		if p.program, err = process.Build(dir, "raftbank"); err != nil {
			return err
		}
	}
	ports, err := freeport.Take(p.shards * p.replicas)
	if err != nil {
		return err
	}
	bank, err := process.NewBank(p.program, dir, loadtest.Topology(p.shards, 3000, ports))
	if err != nil {
		return err
	}
	defer bank.Close()
	if err := bank.Start(bank.All()...); err != nil {
		return err
	}
	if _, err := bank.Serving(bank.All()...); err != nil {
		return err
	}
	b, err := bench.NewSearchBench(ctx, bank)
	if err != nil {
		return err
	}
	for _, size := range sizes {
		began := time.Now()
		if err := b.Fill(ctx, size); err != nil {
			return err
		}
		a.notef("filled to %s in %.0f s; the indexes take %d MB", plural(size, "payment"), time.Since(began).Seconds(), b.IndexBytes()/1e6)
		rows, err := b.Measure(ctx, p.searches)
		if err != nil {
			return err
		}
		bench.Table(a.Out, bench.SearchColumns, rows)
	}
	return nil
}
