package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"raftbank/internal/frontend/loadtest"
	"raftbank/lab/fixtures/process"
)

// historyFileBytes is the size of a full history file before it is packed.
const historyFileBytes = 64 << 20

// stored is the data of one replica of each cluster, in bytes, without the Raft log.
type stored struct {
	// History counts the newest file, which is not packed yet, at the size that it will have.
	History float64 `json:"history"`
	Tables  float64 `json:"tables"` // the id index and the accounts
	Search  float64 `json:"search"`
}

func (s stored) total() float64 { return s.History + s.Tables + s.Search }

// storedIn measures a server's data directory.
func storedIn(dir string) (s stored) {
	var history []float64 // in the order of the files' names, which is their age
	// A running server deletes files at any time, so errors are skipped.
	_ = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || filepath.Dir(path) == dir { // the files at the top are the log
			return nil
		}
		info, err := e.Info()
		switch {
		case err != nil:
		case strings.HasPrefix(e.Name(), "history-"):
			history = append(history, float64(info.Size()))
		case strings.HasPrefix(path, filepath.Join(dir, "search")):
			s.Search += float64(info.Size())
		default:
			s.Tables += float64(info.Size())
		}
		return nil
	})
	if n := len(history); n > 1 { // the newest file will shrink like the one before it
		history[n-1] *= min(history[n-2]/historyFileBytes, 1)
	}
	for _, size := range history {
		s.History += size
	}
	return s
}

// checkPacked returns an error unless every server has packed its full history files.
func (b *bank) checkPacked() error {
	status := b.servers.Status()
	if len(status.Shards) == 0 {
		return errors.New("no status")
	}
	for _, c := range status.Shards {
		for _, server := range c.Servers {
			if n := server.Counters["history_files_to_pack"]; n > 0 || !server.Up {
				return fmt.Errorf("server %d has %d files to pack %s", server.Server, n, server.Note)
			}
		}
	}
	return nil
}

// stored waits until packing and indexing have caught up, and returns the mean of the replicas.
func (b *bank) stored(ctx context.Context) (sum stored, err error) {
	_, err = process.Await(5*time.Minute, "packing catches up", func() (bool, string) {
		err := b.checkPacked()
		return err == nil || ctx.Err() != nil, fmt.Sprint(err)
	})
	if err == nil {
		_, err = loadtest.AwaitQuiet(ctx, b.pids...)
	}
	replicas := float64(len(b.servers.Topology.Clusters[0].Servers))
	for _, n := range b.servers.All() {
		s := storedIn(b.servers.DataDir(n))
		sum = stored{sum.History + s.History/replicas, sum.Tables + s.Tables/replicas, sum.Search + s.Search/replicas}
	}
	return sum, err
}

// disk measures the bytes per payment and the servers' peak memory.
func (s *sitting) disk(ctx context.Context) error {
	total := func(r *result) float64 { return r.Stored.total() }
	peakMiB := func(r *result) float64 { return float64(r.PeakBytes) / (1 << 20) }
	t := newTable("Bytes per payment, summed over one replica of each cluster",
		"Bank", ">History", ">Id index and accounts", ">Search index", ">Total", ">Peak memory of a server, MiB")
	for _, clusters := range clusterCounts {
		c, err := s.diskContender(ctx, clusters)
		if err != nil {
			return err
		}
		s.alternate(ctx, s.o.runs, c)
		s.cleanUp()
		mean := func(f figure) string { return number(c.mean(f, (*result).payments)) }
		t.add(c.Name, mean(func(r *result) float64 { return r.Stored.History }), mean(func(r *result) float64 { return r.Stored.Tables }),
			mean(func(r *result) float64 { return r.Stored.Search }), mean(total), number(c.median(peakMiB)))
	}
	s.print(t)
	return nil
}

// diskContender starts a bank whose runs measure the growth of its data per payment.
func (s *sitting) diskContender(ctx context.Context, clusters int) (*contender, error) {
	load := shopLoad(s.o, shopBatch, shopBatchesInFlight)
	load.Customers = max(load.Customers/10, 1)
	load.Transfers, load.Warmup, load.Duration = s.payments, 0, 10*time.Minute
	b, err := s.startShop(ctx, s.o.raftbank, replicated(clusters), load)
	if err != nil {
		return nil, err
	}
	c := b.contender(clustersText(clusters), load, false)
	pay, before := c.run, stored{}
	c.run = func(ctx context.Context, seed uint64) (*result, error) {
		r, err := pay(ctx, seed)
		if err != nil {
			return nil, err
		}
		after, err := b.stored(ctx)
		n := float64(r.Bench.Committed)
		r.Stored = &stored{(after.History - before.History) / n, (after.Tables - before.Tables) / n, (after.Search - before.Search) / n}
		before = after
		return r, err
	}
	// This run does not count. After it, the set-up of the accounts is out of the newest history file.
	_, err = c.turn(ctx, s.o.seed+uint64(s.o.runs))
	return c, err
}
