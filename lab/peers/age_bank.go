package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/support/freeport"
)

const (
	agedAccounts = 1000        // numbered accounts in the banks of the section age
	agedDeadline = time.Minute // of their payments
)

// agedBank is the bank of one age, and what its steps pass on to each other.
type agedBank struct {
	s        *sitting
	original *bank  // runs in the directory in which it is kept
	restored *bank  // nil until three servers have been restored
	scratch  string // directory for the backup and all other output
	lastDay  string // of every report, so that they are equal after midnight too

	report  string  // the original's first trial balance
	diskMiB float64 // size of the original's data directory
	point   string  // name of the backup
}

// salesLoad returns the load that ages a bank, without a duration.
func (s *sitting) salesLoad() loadtest.Options {
	load := bankSize{customers: max(s.o.customers/10, 1)}.load()
	load.Workload = loadtest.Sales
	return load
}

// openAged returns the stopped bank of an age, which it creates unless it was kept.
func (s *sitting) openAged(ctx context.Context, age int) (*agedBank, error) {
	scratch, err := s.tempDir()
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(cmp.Or(s.large.keep, scratch), fmt.Sprint("age-", age))
	if _, err := os.Stat(dir); err != nil {
		if err := s.makeAged(ctx, dir, age); err != nil {
			return nil, err
		}
	}
	original, err := s.agedBankIn(dir, 1)
	today := time.Now().UTC().Format(time.DateOnly)
	return &agedBank{s: s, original: original, scratch: scratch, lastDay: today}, err
}

// makeAged creates a bank. The directory exists only once it has all payments.
func (s *sitting) makeAged(ctx context.Context, dir string, age int) error {
	s.logf("age %d: making the payments", age)
	partial := dir + ".partial"
	if err := os.RemoveAll(partial); err != nil {
		return err
	}
	load := s.salesLoad()
	_, _, err := timeCommand(ctx, s.o.raftbank, "bench", "--spawn", "--shards", "1", "--replicas", "1",
		"--accounts", fmt.Sprint(agedAccounts), "--workload", string(load.Workload), "--customers", fmt.Sprint(load.Customers),
		"--batch", fmt.Sprint(load.Batch), "--in-flight", fmt.Sprint(load.InFlight), "--deadline", agedDeadline.String(),
		"--data-dir", partial, "--transfers", fmt.Sprint(age), "-o", "json")
	if err != nil {
		return err
	}
	return os.Rename(partial, dir)
}

// agedTopology returns the layout of an aged bank on free ports.
func agedTopology(servers int) (*shard.Topology, error) {
	ports, err := freeport.Take(servers)
	if err != nil {
		return nil, err
	}
	return loadtest.Topology(1, agedAccounts, ports), nil
}

// agedBankIn prepares the servers whose data is in a directory.
func (s *sitting) agedBankIn(dir string, servers int) (*bank, error) {
	t, err := agedTopology(servers)
	if err != nil {
		return nil, err
	}
	return s.bankIn(s.o.raftbank, dir, t)
}

// startWithoutSums first lets the server pack and index what the ageing has left, or that work would
// count as the first report's.
func (a *agedBank) startWithoutSums(ctx context.Context) (metrics, error) {
	if _, err := a.restart(ctx); err != nil {
		return nil, err
	}
	errBacklog := a.original.awaitIndexed(ctx)
	a.original.kill()
	if err := os.RemoveAll(filepath.Join(a.original.servers.DataDir(1), "sums")); err != nil {
		return nil, err
	}
	figures, err := a.restart(ctx)
	return figures, errors.Join(errBacklog, err)
}

func (a *agedBank) restart(ctx context.Context) (metrics, error) {
	a.original.kill()
	return a.original.timeTask(func() error { return a.original.serve(ctx) })
}

func (a *agedBank) finishWork(ctx context.Context) (metrics, error) {
	return a.original.timeTask(func() error { return a.original.awaitIdle(ctx) })
}

func (a *agedBank) disk(context.Context) (metrics, error) {
	a.diskMiB = directoryMiB(a.original.servers.DataDir(1))
	return metrics{sizeMiB: a.diskMiB}, nil
}

func (a *agedBank) trialBalance(ctx context.Context) (metrics, error) {
	return a.trialBalanceOf(ctx, a.original)
}

// knownAt matches the time at which a report was made.
var knownAt = regexp.MustCompile(`[\d-]+T[\d:.]+Z`)

// trialBalanceOf times a report of the whole history, which must equal the first one.
func (a *agedBank) trialBalanceOf(ctx context.Context, b *bank) (metrics, error) {
	report, figures, err := b.timeCommand(ctx, "books", "trial-balance", "--to", a.lastDay, "-o", "csv")
	if err != nil {
		return nil, err
	}
	report = knownAt.ReplaceAllString(report, "")
	if !strings.Contains(report, loadtest.FeeAccount) {
		return nil, fmt.Errorf("the trial balance lacks the payments' fees:\n%.1000s", report)
	}
	a.report = cmp.Or(a.report, report)
	if report != a.report {
		return nil, fmt.Errorf("the trial balance differs from the first one; they begin:\n%.1000s\n%.1000s", a.report, report)
	}
	return figures, nil
}

// search looks for a number that is too rare to fill a page, so it covers the whole history.
func (a *agedBank) search(ctx context.Context) (metrics, error) {
	_, figures, err := a.original.timeCommand(ctx, "find", "Invoice 471100", "--limit", "50")
	return figures, err
}

// statement reads the newest page of a busy customer.
func (a *agedBank) statement(ctx context.Context) (metrics, error) {
	customers, _ := loadtest.ShopAccounts(a.s.salesLoad())
	_, figures, err := a.original.timeCommand(ctx, "history", customers[0], "--limit", "50")
	return figures, err
}

func (a *agedBank) audit(ctx context.Context) (metrics, error) {
	_, figures, err := a.original.timeCommand(ctx, "audit")
	return figures, err
}

// stop kills the original's server, and returns its peak memory.
func (a *agedBank) stop(context.Context) (metrics, error) {
	usage, err := loadtest.ProcessUsage(a.original.pids...)
	a.original.kill()
	return metrics{peakMemoryMiB: float64(usage[loadtest.UsagePeak]) / mib}, err
}

// pay makes payments on a copy of the stopped bank, so that the original keeps its age. The figures
// include the work that the payments leave behind.
func (a *agedBank) pay(ctx context.Context) (metrics, error) {
	// Beside the original, the copy can link nearly all files.
	dir, err := os.MkdirTemp(filepath.Dir(a.original.servers.Dir), "copy-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if err := copyBank(a.original.servers.Dir, dir); err != nil {
		return nil, err
	}
	b, err := a.s.agedBankIn(dir, 1)
	if err != nil {
		return nil, err
	}
	defer b.kill()
	if err := b.serve(ctx); err != nil {
		return nil, err
	}
	if err := b.awaitIdle(ctx); err != nil {
		return nil, err
	}

	load := a.s.salesLoad()
	load.Transfers = a.s.payments
	load.Duration = ageStepBound
	b.target, err = loadtest.OpenBank(b.servers.Topology, "", load, agedDeadline)
	if err != nil {
		return nil, err
	}
	defer b.target.Close()
	b.target.Processes = b.pids
	r, err := b.contender("", load, false).turn(ctx, a.s.o.seed)
	if err != nil {
		return nil, err
	}
	if r.Bench.Committed != load.Transfers {
		return nil, fmt.Errorf("only %d of %d payments committed: %s", r.Bench.Committed, load.Transfers, r.Bench.FirstFailure)
	}
	return metrics{paymentRate: r.rate(), paymentUs: r.serverUs(), peakMemoryMiB: float64(r.PeakBytes) / mib}, nil
}
