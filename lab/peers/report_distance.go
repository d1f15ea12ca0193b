package main

import (
	"context"
	"fmt"
	"net"
	"time"

	"raftbank/lab/fixtures/process"
)

// distanceRate is the number of payments per second in the section distance.
const distanceRate = 100

// distance compares the latency of shop payments if all processes are some way apart.
func (s *sitting) distance(ctx context.Context) error {
	t := newTable("Latency between machines", "Bank", ">Round trip, ms", ">p50, ms", ">p99, ms",
		">p50 of "+lastVersion+", ms", ">Ratio: median (range)")
	for _, roundTrip := range []time.Duration{time.Millisecond, 30 * time.Millisecond} {
		for _, clusters := range clusterCounts {
			if err := s.compareAtDistance(ctx, t, clusters, roundTrip); err != nil {
				return err
			}
		}
	}
	s.print(t)
	return nil
}

// compareAtDistance adds one row. Each program is its own client.
func (s *sitting) compareAtDistance(ctx context.Context, t *table, clusters int, roundTrip time.Duration) error {
	defer s.cleanUp()
	old, err := s.release()
	if err != nil {
		return err
	}
	var pair []*contender
	for _, v := range [][2]string{{thisVersion, s.o.raftbank}, {lastVersion, old}} {
		b, err := s.newBank(v[1], replicated(clusters))
		if err != nil {
			return err
		}
		if err := s.delay(b.servers, roundTrip); err != nil {
			return err
		}
		if err := b.start(ctx); err != nil {
			return err
		}
		// Both banks keep running, because a suspension would disturb the round trips that they measure.
		if err := b.resume(ctx); err != nil {
			return err
		}
		name := fmt.Sprintf("%s at %s, %s", clustersText(clusters), roundTrip, v[0])
		pair = append(pair, benchContender(name, v[1], "bench", "--config", b.servers.Config, "--workload", "shop",
			"--customers", fmt.Sprint(max(s.o.customers/1000, 1)), "--rate", fmt.Sprint(distanceRate), "--in-flight", fmt.Sprint(shopCallers),
			"--warmup", s.o.warmup.String(), "--duration", s.o.duration.String()))
	}
	for _, c := range pair { // opens the accounts, and gives the leaders time to measure their round trips
		if _, err := c.turn(ctx, 0); err != nil {
			return err
		}
	}
	s.alternate(ctx, s.o.runs, pair...)
	own, released := pair[0], pair[1]
	t.add(clustersText(clusters), fmt.Sprint(roundTrip.Milliseconds()), number(own.median((*result).p50Us)/1000),
		number(own.median((*result).p99Us)/1000), number(released.median((*result).p50Us)/1000), ratio(own, released, (*result).p50Us))
	return nil
}

// delay moves the servers to a second loopback address, and puts a delayed link at each configured one.
func (s *sitting) delay(b *process.Bank, roundTrip time.Duration) error {
	const host = "127.0.0.2"
	b.Flags = append(b.Flags, "--listen", host)
	for _, server := range b.Topology.Servers() {
		listener, err := net.Listen("tcp", server.Addr)
		if err != nil {
			return err
		}
		s.cleanups = append(s.cleanups, func() { _ = listener.Close() })
		_, port, _ := net.SplitHostPort(server.Addr) // Listen has accepted it
		go delayedLink{server: net.JoinHostPort(host, port), oneWay: roundTrip / 2}.serve(listener)
	}
	return nil
}
