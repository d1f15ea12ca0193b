package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/support/freeport"
)

const (
	minHistory   = 20_000          // so that a tenth of it has a batch of old payments
	sampleSize   = 20_000          // old payments among which the readers choose
	readDeadline = 3 * time.Second // of a payment beside readers
)

// readOptions are the sizes of the sections on reads.
type readOptions struct {
	history int           // payments that the bank has behind it
	phase   time.Duration // measured time behind each row
	iops    int           // of each server's disk
}

// history describes the payments that a bank has behind it. They are the same in every report, so
// readers know them without asking the bank, which would warm its caches.
type history struct{ clusters, customers, payments int }

func (s *sitting) history() history {
	return history{clusters: 1, customers: max(s.o.customers/10, 1), payments: s.reads.history}
}

func (h history) load() loadtest.Options { return bankSize{customers: h.customers}.load() }

// batches yields the payments, oldest first, with the index of each batch's first payment.
func (h history) batches() iter.Seq2[int, []loadtest.Payment] {
	return func(yield func(int, []loadtest.Payment) bool) {
		generator := loadtest.NewGenerator(shard.DefaultTopology(), h.load(), 0, 0)
		for first := 0; first < h.payments; first += shopBatch {
			batch := make([]loadtest.Payment, min(shopBatch, h.payments-first))
			generator.FillPayments(batch)
			for i := range batch {
				batch[i].ID = fmt.Sprintf("order-k3x9f2a1-%d:1", first+i)
			}
			if !yield(first, batch) {
				return
			}
		}
	}
}

// idWindow returns the servers' window of recent ids. It is the default, unless a server could then
// keep more than the last quarter of its ids in memory.
func (h history) idWindow() int {
	const smallest = 1024
	return min(max(h.payments/h.clusters/8, smallest), int(config.DefaultStorage().IndexWindow))
}

// sample has what the readers ask for: old payments in random order, and their accounts.
type sample struct {
	payments         []loadtest.Payment
	customers, shops []string
}

// sample picks payments evenly from the first three quarters of the history.
func (h history) sample() *sample {
	old := h
	old.payments = h.payments * 3 / 4
	step := max(old.payments/sampleSize, 1)
	s := &sample{}
	for _, batch := range old.batches() {
		for i := 0; i < len(batch); i += step {
			s.payments = append(s.payments, batch[i])
			s.customers = append(s.customers, batch[i].Customer)
		}
	}
	rand.Shuffle(len(s.payments), func(i, j int) { s.payments[i], s.payments[j] = s.payments[j], s.payments[i] })
	slices.Sort(s.customers)
	s.customers = slices.Compact(s.customers) // or busy customers would be read from the cache
	_, s.shops = loadtest.ShopAccounts(h.load())
	return s
}

func pick[T any](from []T) T { return from[rand.IntN(len(from))] }

func (s *sample) customer() string { return pick(s.customers) }
func (s *sample) shop() string     { return pick(s.shops) }
func (s *sample) id() string       { return pick(s.payments).ID }

// versions returns the last release, and then this version.
func (s *sitting) versions() ([]build, error) {
	old, err := s.release()
	return []build{{lastVersion, old}, {thisVersion, s.o.raftbank}}, err
}

// historyBankIn prepares the servers of a history in a directory.
func (s *sitting) historyBankIn(program, dir string, h history) (*bank, error) {
	ports, err := freeport.Take(replicas * h.clusters)
	if err != nil {
		return nil, err
	}
	b, err := s.bankIn(program, dir, loadtest.Topology(h.clusters, agedAccounts, ports))
	if err != nil {
		return nil, err
	}
	b.servers.Env = nil // with GOMAXPROCS=1, a job would take the event loop's only processor
	b.servers.Flags = []string{"--index-window", fmt.Sprint(h.idWindow())}
	return b, nil
}

// writeHistory returns the directory of a stopped bank with a history. The last release writes it,
// unless an earlier section or report has left it.
func (s *sitting) writeHistory(ctx context.Context, h history) (string, error) {
	name := fmt.Sprintf("history-%s-%d-%d-%d", lastVersion, h.clusters, h.customers, h.payments)
	dir := filepath.Join(cmp.Or(s.large.keep, s.dir), name)
	if _, err := os.Stat(dir); err == nil {
		return dir, nil
	}
	old, err := s.release()
	if err != nil {
		return "", err
	}
	s.logf("making %s earlier payments in %s", number(float64(h.payments)), clustersText(h.clusters))
	partial := dir + ".partial"
	if err := errors.Join(os.RemoveAll(partial), os.MkdirAll(partial, 0o700)); err != nil {
		return "", err
	}
	b, err := s.historyBankIn(old, partial, h)
	if err != nil {
		return "", err
	}
	if err := h.fill(ctx, b); err != nil {
		return "", fmt.Errorf("age a bank: %w", err)
	}
	return dir, os.Rename(partial, dir)
}

// fill starts an empty bank, makes the payments, and stops it once it is idle.
func (h history) fill(ctx context.Context, b *bank) error {
	defer b.kill()
	if err := b.serve(ctx); err != nil {
		return err
	}
	target, err := loadtest.OpenBank(b.servers.Topology, "", h.load(), agedDeadline)
	if err != nil {
		return err
	}
	defer target.Close()
	if err := target.OpenShop(ctx); err != nil {
		return err
	}
	session, err := target.Connect(ctx, 0)
	if err != nil {
		return err
	}
	defer session.Close()
	paying, payCtx := errgroup.WithContext(ctx)
	paying.SetLimit(shopBatchesInFlight)
	for _, batch := range h.batches() {
		if payCtx.Err() != nil {
			break
		}
		paying.Go(func() error { return commitAll(payCtx, session.(loadtest.Payer), batch) })
	}
	if err := paying.Wait(); err != nil {
		return err
	}
	return b.awaitIdle(ctx)
}

// commitAll fails unless every payment commits, or has committed before.
func commitAll(ctx context.Context, payer loadtest.Payer, payments []loadtest.Payment) error {
	tally, err := payer.Pay(ctx, payments)
	if err == nil && len(tally.Others) > 0 {
		first := tally.Others[0].Result
		return fmt.Errorf("%d of %d payments did not commit: %s%s %s", len(tally.Others), len(payments), first.Reason, first.Cause, first.Detail)
	}
	return err
}

// startCopy starts a version's servers, with further flags, and its client server on a copy of a
// history. They last until the section cleans up.
func (s *sitting) startCopy(ctx context.Context, v build, h history, flags ...string) (*application, error) {
	original, err := s.writeHistory(ctx, h)
	if err != nil {
		return nil, err
	}
	dir, err := s.tempDir()
	if err != nil {
		return nil, err
	}
	s.logf("starting %s on a copy of the aged bank", v.name)
	if err := copyBank(original, dir); err != nil {
		return nil, err
	}
	b, err := s.historyBankIn(v.program, dir, h)
	if err != nil {
		return nil, err
	}
	b.servers.Flags = append(b.servers.Flags, flags...)
	if err := b.serve(ctx); err != nil {
		return nil, err
	}
	if _, _, err := b.timeCommand(ctx, "upgrade", "finish"); err != nil {
		return nil, err
	}
	b.target, err = loadtest.OpenBank(b.servers.Topology, "", h.load(), readDeadline)
	if err != nil {
		return nil, err
	}
	s.cleanups = append(s.cleanups, func() { _ = b.target.Close() }) // the bank is discarded
	if err := s.startClientServer(ctx, b); err != nil {
		return nil, err
	}
	if err := b.awaitIdle(ctx); err != nil {
		return nil, err
	}
	syscall.Sync() // dirty pages cannot be evicted
	return newApplication(ctx, b, h.sample())
}
