package main

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"raftbank/client"
	"raftbank/internal/frontend/loadtest"
)

// scaledLoad is one workload on banks of several sizes.
type scaledLoad struct {
	name      string
	loads     []*contender
	forecasts []float64 // of the capacity after splitting every cluster; 0 if it cannot tell
}

// clusters measures the CPU time of both workloads by number of clusters, and checks the forecast.
// Each cluster has one server. With three, the figures would show the cost of crowding a machine.
func (s *sitting) clusters(ctx context.Context) error {
	return s.scale(ctx, []int{1, 2, 3, 6, 12, 24})
}

// scale is the section clusters for some numbers of clusters, of which the first must be 1.
func (s *sitting) scale(ctx context.Context, sizes []int) error {
	shop, sales := &scaledLoad{name: "Shop"}, &scaledLoad{name: "Sales accounts"}
	for _, clusters := range sizes {
		n := float64(clusters)
		load := shopLoad(s.o, shopBatch, int(math.Round(shopBatchesInFlight*n*n/(2*n-1))))
		load.Customers = max(load.Customers/10, 1)
		// A server packs its history only when a file is full. Short runs on many clusters would fill none.
		load.Duration *= time.Duration(max(clusters/6, 1))
		b, err := s.startShop(ctx, s.o.raftbank, serverSet{clusters: clusters, replicas: 1, oneCore: true}, load)
		if err != nil {
			return err
		}
		if err := shop.add(ctx, b, b.target, load); err != nil {
			return err
		}
		load.Workload = loadtest.Sales
		load.InFlight = shopBatchesInFlight * clusters
		target, err := s.openSales(ctx, b, load)
		if err == nil {
			err = sales.add(ctx, b, target, load)
		}
		if err != nil {
			return err
		}
	}
	// If the workloads took turns on a bank, one could do all of the packing for the other.
	s.alternate(ctx, s.o.runs, sales.loads...)
	s.alternate(ctx, s.o.runs, shop.loads...)
	t := newTable("CPU time by number of clusters", "Load", ">CPU time per payment in us, all servers", ">Against one cluster",
		">Client's CPU time in us", ">Capacity, estimated from the busiest server", ">Not committed")
	forecasts := newTable("Capacity after splitting every cluster", "Load", ">Forecast", ">Estimated from the busiest server")
	for _, l := range []*scaledLoad{shop, sales} {
		for i, c := range l.loads {
			l.addRow(t, c)
			if doubled := slices.Index(sizes, 2*sizes[i]); doubled >= 0 {
				forecasts.add(c.Name, fmt.Sprintf("%.2f", l.forecasts[i]), rateRatio(l.loads[doubled], c, (*result).estimatedRate))
			}
		}
	}
	s.print(t, forecasts)
	return nil
}

func (l *scaledLoad) addRow(t *table, c *contender) {
	one := l.loads[0]
	cpuRatio := fmt.Sprintf("%.2f; by pair %s", c.serverUs()/one.serverUs(), ratio(c, one, (*result).serverUs))
	capacity := rateRatio(c, one, (*result).estimatedRate)
	t.add(c.Name, number(c.serverUs()), cpuRatio, number(c.clientUs()), capacity, fmt.Sprint(c.failed()))
}

// add makes a first run on a bank, which warms it up and gives the forecast its sample.
func (l *scaledLoad) add(ctx context.Context, b *bank, target loadtest.Target, load loadtest.Options) error {
	topology := b.servers.Topology
	c := &contender{Name: l.name + ", " + clustersText(len(topology.Clusters)), system: &b.system}
	c.run = func(ctx context.Context, seed uint64) (*result, error) {
		load.Seed = seed
		return runOn(ctx, target, topology, load)
	}
	l.loads = append(l.loads, c)
	if _, err := c.turn(ctx, 0); err != nil {
		return err
	}
	return b.during(ctx, func() error {
		l.forecasts = append(l.forecasts, doubledCapacity(b.servers.Client.Forecast(ctx)))
		return nil
	})
}

func doubledCapacity(f client.Forecast) float64 {
	switch {
	case f.All != nil:
		return f.All.Capacity
	case len(f.Splits) == 1:
		return f.Splits[0].Capacity
	}
	return 0
}
