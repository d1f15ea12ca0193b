package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"syscall"

	"golang.org/x/sync/errgroup"
)

const (
	warmReaders = 16
	warmRounds  = 3 // into which a phase is divided, so that the systems take turns
)

// warmRead is a kind of read, over HTTP and in SQL.
type warmRead struct {
	name        string
	key         func(*sample) string
	path, query string
}

var warmReads = []warmRead{
	{"A balance", (*sample).customer, balancePath, balanceQuery},
	{"A payment by id", (*sample).id, paymentPath, paymentQuery},
	{"A customer's last 20 lines", (*sample).customer, statementPath + "20", customerQuery},
	{"A shop's last 50 lines", (*sample).shop, statementPath + "50", shopQuery},
}

// warmSystem is a suspended system that has a history. Its processes are three servers, and then
// any client server.
type warmSystem struct {
	*system
	name     string
	dataDirs []string // whose history must be read into the page cache
	read     func(context.Context, warmRead) error
}

// warmRun adds up the rounds of one kind of read on one system.
type warmRun struct {
	callers
	serversUs, clientServerUs float64
}

func (r *warmRun) perRead(us float64) float64 { return us / float64(r.done) }
func (r *warmRun) totalUs() float64           { return r.perRead(r.serversUs + r.clientServerUs) }

// warm compares reads of a history that is in memory, with the last release and with PostgreSQL.
func (s *sitting) warm(ctx context.Context) error {
	versions, err := s.versions()
	if err != nil {
		return err
	}
	var systems []*warmSystem
	for _, v := range versions {
		b, err := s.startWarmBank(ctx, v)
		if err != nil {
			return err
		}
		systems = append(systems, b)
	}
	peer, errPeer := s.startWarmPostgres(ctx) // the versions can be compared without it
	if errPeer == nil {
		systems = append(systems, peer)
	}
	t := newTable(fmt.Sprintf("History in memory, %d readers", warmReaders), "Read", "System", ">Per second (failed)",
		">CPU time per read in us (servers + client server)", ">CPU time against "+lastVersion)
	defer s.print(t)
	for _, read := range warmReads {
		runs := make([]warmRun, len(systems))
		for range warmRounds {
			for i, w := range systems {
				if err := s.warmRound(ctx, w, read, &runs[i]); err != nil {
					return fmt.Errorf("%s, %s: %w", read.name, w.name, err)
				}
			}
		}
		for i, w := range systems {
			r := &runs[i]
			cpu := number(r.perRead(r.serversUs)) + " + " + number(r.perRead(r.clientServerUs))
			s.addRow(t, read.name, w.name, r.cell(), cpu, fmt.Sprintf("%.2f", r.totalUs()/runs[0].totalUs()))
			if r.failed > 0 {
				s.fail(fmt.Errorf("%s, %s: %w", read.name, w.name, r.firstFailure))
			}
		}
	}
	return errPeer
}

func (s *sitting) startWarmBank(ctx context.Context, v build) (*warmSystem, error) {
	a, err := s.startCopy(ctx, v, s.history())
	if err != nil {
		return nil, err
	}
	// Fill the client server's name cache. The payments of mention would show in the statements.
	var reading errgroup.Group
	reading.SetLimit(warmReaders)
	for _, name := range slices.Concat(a.old.customers, a.old.shops) {
		reading.Go(func() error { return a.get(ctx, balancePath, name) })
	}
	if err := reading.Wait(); err != nil {
		return nil, err
	}
	w := &warmSystem{system: &a.system, name: v.name}
	w.read = func(ctx context.Context, r warmRead) error { return a.get(ctx, r.path, r.key(a.old)) }
	for _, n := range a.servers.All() {
		w.dataDirs = append(w.dataDirs, a.servers.DataDir(n))
	}
	_, _, err = w.suspend(ctx)
	return w, err
}

// warmRound resumes a system for one round of reads, and adds them to a run.
func (s *sitting) warmRound(ctx context.Context, w *warmSystem, read warmRead, run *warmRun) error {
	for _, dir := range w.dataDirs { // in every round, because servers drop their history from the cache
		if err := eachStateFile(dir, readThrough); err != nil {
			return err
		}
	}
	if err := w.resume(ctx); err != nil {
		return err
	}
	run.count = warmReaders
	run.request = func(ctx context.Context) error { return w.read(ctx, read) }
	warmUp := callers{count: run.count, request: run.request}
	warmUp.run(ctx, s.o.warmup)

	before := w.cpuTimes()
	run.run(ctx, s.reads.phase/warmRounds)
	for i, us := range w.cpuTimes() {
		if i < replicas {
			run.serversUs += us - before[i]
		} else {
			run.clientServerUs += us - before[i]
		}
	}
	return errors.Join(w.signal(syscall.SIGSTOP), ctx.Err()) // reads leave no work to wait for
}

func readThrough(f *os.File) error {
	_, err := io.Copy(io.Discard, f)
	return err
}
