package main

import (
	"context"
	"errors"
	"strings"
	"time"

	"raftbank/client"
)

// failover compares the time from the crash of an idle cluster's leader to the next committed transfer.
func (s *sitting) failover(ctx context.Context) error {
	old, err := s.release()
	if err != nil {
		return err
	}
	var pair []*contender
	for _, v := range [][2]string{{thisVersion, s.o.raftbank}, {lastVersion, old}} {
		b, err := s.startBank(ctx, v[1], replicated(1))
		if err != nil {
			return err
		}
		// The banks are idle, so both keep running: a suspension would disturb their election timers.
		if err := b.resume(ctx); err != nil {
			return err
		}
		pair = append(pair, &contender{Name: "failover, " + v[0], run: b.failOver})
	}
	s.alternate(ctx, 3*s.o.runs, pair...) // election timeouts are random
	t := newTable("Failover", "Version", ">Median, ms", ">Longest, ms")
	for _, c := range pair {
		longest := 0.0
		for _, r := range c.Runs {
			longest = max(longest, r.FailoverMs)
		}
		t.add(strings.TrimPrefix(c.Name, "failover, "), number(c.median(func(r *result) float64 { return r.FailoverMs })), number(longest))
	}
	s.print(t)
	return nil
}

// failOver kills the first cluster's leader, times a transfer, and restarts the server.
func (b *bank) failOver(ctx context.Context, seed uint64) (*result, error) {
	leader, err := b.servers.Leader(1, 0)
	if err != nil {
		return nil, err
	}
	if err := b.servers.Kill(leader); err != nil {
		return nil, err
	}
	began := time.Now()
	from := client.Account(1 + seed%2) // the money goes back and forth
	_, err = b.servers.Client.Transfer(ctx, client.Transfer{From: from, To: 3 - from, Amount: client.Units(1)})
	r := &result{FailoverMs: float64(time.Since(began).Milliseconds())}
	if err := errors.Join(err, b.servers.Start(leader)); err != nil {
		return nil, err
	}
	return r, b.awaitServing(ctx)
}
