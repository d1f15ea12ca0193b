package main

import (
	"context"
	"errors"
	"time"

	"raftbank/internal/frontend/loadtest"
)

// costs compares what a shop payment costs with the last release and the fair PostgreSQL, in runs
// that are long enough for checkpoints. Both banks are paid through this version's client.
func (s *sitting) costs(ctx context.Context) error {
	old, err := s.release()
	if err != nil {
		return err
	}
	load := shopLoad(s.o, shopBatch, shopBatchesInFlight)
	load.Duration = s.long
	var banks []*bank
	var pair []*contender
	for _, v := range []build{{thisVersion, s.o.raftbank}, {lastVersion, old}} {
		b, err := s.startShop(ctx, v.program, 1, load)
		if err != nil {
			return err
		}
		banks = append(banks, b)
		pair = append(pair, b.contender(v.name, load, false))
	}
	own, release := pair[0], pair[1]
	fair, err := s.startPostgres(ctx, "Fair PostgreSQL", pgFair, s.long/2)
	if err != nil {
		return err
	}
	s.alternate(ctx, s.o.runs, own, release, fair.batches)

	t := newTable("Costs of shop batches against "+release.Name, "Measure", ">This version", ">"+release.Name, ">Ratio: median (range)")
	add := func(measure string, f figure) {
		t.add(measure, number(own.mean(f, (*result).payments)), number(release.mean(f, (*result).payments)), ratio(own, release, f))
	}
	add("CPU time per payment, us", (*result).totalUs)
	add("Of that in the servers", (*result).serverUs)
	add("Bytes written per payment", func(r *result) float64 { return r.DiskBytes / r.payments() })
	add("Peak memory of a server, MiB", func(r *result) float64 { return float64(r.PeakBytes >> 20) })
	rate := (*result).rate
	t.add("Rate against the fair PostgreSQL", ratio(own, fair.batches, rate), ratio(release, fair.batches, rate), ratio(own, release, rate))
	defer s.print(t, rateTable("Long runs of shop batches", own, release, fair.batches))

	var seconds []float64
	for _, b := range banks {
		took, err := b.timeRestart(ctx, load)
		if err != nil {
			return err
		}
		seconds = append(seconds, took.Seconds())
	}
	t.add("Restart after a further run, s", number(seconds[0]), number(seconds[1]), number(seconds[0]/seconds[1]))
	return nil
}

// timeRestart kills all servers at the end of a load, and returns the time until the bank serves
// again. It then checks the bank, and stops it.
func (b *bank) timeRestart(ctx context.Context, load loadtest.Options) (time.Duration, error) {
	if err := b.resume(ctx); err != nil {
		return 0, err
	}
	if _, err := runOn(ctx, b.target.With(load), b.servers.Topology, load); err != nil {
		return 0, err
	}
	all := b.servers.All()
	if err := b.servers.Kill(all...); err != nil {
		return 0, err
	}
	began := time.Now()
	if err := b.launch(); err != nil {
		return 0, err
	}
	if err := b.awaitServing(ctx); err != nil {
		return 0, err
	}
	took := time.Since(began)
	return took, errors.Join(b.check(ctx), b.servers.Kill(all...))
}
