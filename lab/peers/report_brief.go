package main

import (
	"context"
	"fmt"
	"math"
	"strings"
	"time"

	"raftbank/internal/frontend/loadtest"
	"raftbank/lab/bench"
)

// The sections in this file make one run for each row.

// ids measures plain transfers with each form of ids, and the restart after them.
func (s *sitting) ids(ctx context.Context) error {
	transfers := 15 * s.payments
	t := newTable(fmt.Sprintf("Forms of ids: %s plain transfers on one cluster", number(float64(transfers))),
		"`--ids`", ">Transfers/s", ">Peak memory of a server, MiB", ">Restart of all servers, s")
	for _, form := range []loadtest.IDs{loadtest.OrderedIDs, loadtest.UUIDs, loadtest.TextIDs} {
		load := bench.Row{Shards: 1, Options: loadtest.Options{
			Batch: 1000, InFlight: 4, Cross: loadtest.AsPairsFall, IDs: form, Transfers: transfers, Duration: time.Minute,
		}}
		c := benchContender(string(form)+" ids", s.o.raftbank, nil, append(load.Args(), "--restart")...)
		s.alternate(ctx, 1, c)
		peakMiB := c.median(func(r *result) float64 {
			if r.Bench.PeakRSSBytes == nil {
				return math.NaN()
			}
			return float64(*r.Bench.PeakRSSBytes >> 20)
		})
		t.add("`"+string(form)+"`", number(c.rate()), number(peakMiB), number(c.median(func(r *result) float64 { return measured(r.Bench.RestartMs) / 1000 })))
	}
	s.print(t)
	return nil
}

// search times searches as raftlab bench search does.
func (s *sitting) search(ctx context.Context) error {
	const searches = 200
	b, err := s.startBank(ctx, s.o.raftbank, 3, 1)
	if err != nil {
		return err
	}
	return b.during(ctx, func() error {
		searcher, err := bench.NewSearchBench(ctx, b.servers)
		if err != nil {
			return err
		}
		if err := searcher.Fill(ctx, 5*s.payments); err != nil {
			return err
		}
		rows, err := searcher.Measure(ctx, searches)
		if err == nil {
			s.print(&table{Title: "Search", Header: bench.SearchColumns, Rows: rows})
		}
		return err
	})
}

// books times a trial balance as raftlab bench books does.
func (s *sitting) books(ctx context.Context) error {
	b, err := s.startBank(ctx, s.o.raftbank, 3, 1)
	if err != nil {
		return err
	}
	return b.during(ctx, func() error {
		books, err := bench.NewBooksBench(b.servers, bench.BooksSize{Customers: max(s.o.customers/10, 1), Payments: 5 * s.payments})
		if err != nil {
			return err
		}
		if err := books.Fill(ctx, func(int) {}); err != nil {
			return err
		}
		row, err := books.Measure(ctx, bench.BooksLoad{Rate: 200, Duration: 3 * s.o.duration})
		if err == nil {
			s.print(&table{Title: "Trial balance", Header: bench.BooksColumns, Rows: [][]string{row}})
		}
		return err
	})
}

// peers compares plain transfers with PostgreSQL and etcd, as the program does without a command.
func (s *sitting) peers(ctx context.Context) error {
	o := *s.o
	o.loads, o.runs, o.customers, o.duration, o.json = "one,clients,cross-one,batches", 1, 1, o.duration/2, ""
	suite := &bench.Suite{Versions: map[string]string{}}
	err := o.measureAll(ctx, s.dir, suite)
	t := newTable("Plain transfers in PostgreSQL and etcd", "Load", "System", ">Transfers/s", ">p50, ms", ">p99, ms", ">raftbank against it")
	var own float64
	for _, row := range suite.Rows {
		r, against := &row.Runs[0], ""
		load, system, _ := strings.Cut(row.Name, ", ")
		if system == raftbankName {
			own = r.TPS
		} else {
			against = number(own / r.TPS)
		}
		t.add(load, system, number(r.TPS), number(float64(r.LatencyUs.P50)/1000), number(float64(r.LatencyUs.P99)/1000), against)
		s.Contenders = append(s.Contenders, &contender{Name: row.Name, Runs: []*result{{Bench: r}}})
	}
	s.print(t)
	return err
}
