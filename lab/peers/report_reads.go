package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	warmReaders = 16
	warmRounds  = 3 // into which a phase is divided, so that the systems take turns
)

// warmRead is a kind of read: from raftbank, from the service in front of PostgreSQL, and in SQL.
type warmRead struct {
	name                     string
	key                      func(*sample) string
	path, servicePath, query string
}

var warmReads = []warmRead{
	{"A balance", (*sample).customer, balancePath, balancePath, balanceQuery},
	{"A payment by id", (*sample).id, paymentPath, paymentPath, paymentQuery},
	{"A customer's last 20 lines", (*sample).customer, statementPath + "20", customerPath, customerQuery},
	{"A shop's last 50 lines", (*sample).shop, statementPath + "50", shopPath, shopQuery},
}

// warmSystem is a suspended system that has a history. Its processes are three servers, and then
// any HTTP server.
type warmSystem struct {
	*system
	name     string
	dataDirs []string // whose history must be read into the page cache
	read     func(context.Context, warmRead) error
}

// warmBank is a version of raftbank as a warmSystem.
type warmBank struct {
	*warmSystem
	app *application
}

// warmRun adds up the rounds of one kind of read on one system.
type warmRun struct {
	callers
	serversUs, httpServerUs float64
}

func (r *warmRun) perRead(us float64) float64 { return us / float64(r.done) }
func (r *warmRun) totalUs() float64           { return r.perRead(r.serversUs + r.httpServerUs) }

// warm compares reads of a history that is in memory, with the last release and with PostgreSQL.
func (s *sitting) warm(ctx context.Context) error {
	versions, err := s.versions()
	if err != nil {
		return err
	}
	var banks []*warmBank
	var systems []*warmSystem
	for _, v := range versions {
		b, err := s.startWarmBank(ctx, v)
		if err != nil {
			return err
		}
		banks = append(banks, b)
		systems = append(systems, b.warmSystem)
	}
	service, direct, errPeer := s.startWarmPostgres(ctx) // the versions can be compared without it
	if errPeer == nil {
		systems = append(systems, service, direct)
	}
	if err := s.compareReads(ctx, systems, service); err != nil {
		return err
	}
	// This comes last, because it adds to the banks' histories.
	return errors.Join(s.everyday(ctx, banks), errPeer)
}

// compareReads prints the table of warmReads. The first system is the last release. service is
// another of them, or nil.
func (s *sitting) compareReads(ctx context.Context, systems []*warmSystem, service *warmSystem) error {
	t := newTable(fmt.Sprintf("History in memory, %d readers", warmReaders), "Read", "System", ">Per second (failed)",
		">Rate against the service", ">CPU time per read in us (servers + HTTP server)", ">CPU time against "+lastVersion)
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
		serviceRate := math.NaN()
		if i := slices.Index(systems, service); i >= 0 {
			serviceRate = runs[i].rate()
		}
		for i, w := range systems {
			r := &runs[i]
			cpu := number(r.perRead(r.serversUs)) + " + " + number(r.perRead(r.httpServerUs))
			s.addRow(t, read.name, w.name, r.cell(), quotient(r.rate(), serviceRate), cpu, quotient(r.totalUs(), runs[0].totalUs()))
			if r.failed > 0 {
				s.fail(fmt.Errorf("%s, %s: %w", read.name, w.name, r.firstFailure))
			}
		}
	}
	return nil
}

func (s *sitting) startWarmBank(ctx context.Context, v build) (*warmBank, error) {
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
	return &warmBank{warmSystem: w, app: a}, err
}

// warmRound resumes a system for one round of reads, and adds them to a run.
func (s *sitting) warmRound(ctx context.Context, w *warmSystem, read warmRead, run *warmRun) error {
	run.count = warmReaders
	run.request = func(ctx context.Context) error { return w.read(ctx, read) }
	return w.round(ctx, func() error {
		run.measure(ctx, w.system, s.o.warmup, s.reads.phase/warmRounds)
		return nil
	})
}

// round resumes the system for a task, with its history in the page cache. The task must leave
// little background work, because round does not wait for any.
func (w *warmSystem) round(ctx context.Context, task func() error) error {
	for _, dir := range w.dataDirs { // in every round, because servers drop their history from the cache
		if err := eachStateFile(dir, readThrough); err != nil {
			return err
		}
	}
	if err := w.resume(ctx); err != nil {
		return err
	}
	err := task()
	return errors.Join(err, w.signal(syscall.SIGSTOP), ctx.Err())
}

// measure runs the callers on a system, and adds its CPU time. Of the warm-up, only failures count.
func (r *warmRun) measure(ctx context.Context, on *system, warmUp, d time.Duration) {
	early := callers{count: r.count, request: r.request}
	early.run(ctx, warmUp)
	r.failed += early.failed
	r.firstFailure = cmp.Or(r.firstFailure, early.firstFailure)

	before := on.cpuTimes()
	r.run(ctx, d)
	for i, us := range on.cpuTimes() {
		if i < replicas {
			r.serversUs += us - before[i]
		} else {
			r.httpServerUs += us - before[i]
		}
	}
}

func readThrough(f *os.File) error {
	_, err := io.Copy(io.Discard, f)
	return err
}
