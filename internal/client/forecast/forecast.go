package forecast

import (
	"fmt"
	"slices"

	"raftbank/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// Sizes of a sample.
const (
	MaxSample = 5000
	// With minPerCluster payments for each cluster, the standard error of its work is about 6%.
	minPerCluster = 250
)

// A cluster's work for one payment. The values are fitted to the measurements under "Number of
// clusters" in docs/internals/benchmarks.md.
const (
	localWork     = 1    // it is the only participant
	crossWork     = 2.1  // it is one of several
	bystanderWork = 0.08 // it only looks up the id
)

// Splits returns the forecast for a bank and a sample of its payments.
func Splits(bank *shard.Topology, sample []ledger.Operation) api.Forecast {
	f := api.Forecast{Sample: len(sample)}
	if needed := min(minPerCluster*(len(bank.Clusters)+1), MaxSample); len(sample) < needed {
		f.CannotTell = fmt.Sprintf("it needs %d recent payments, and found %d", needed, len(sample))
		return f
	}
	now := loadOf(bank.Map(), sample)
	f.CrossShare = now.crossShare
	after := func(parents ...shard.ID) *api.SplitForecast {
		grown, err := split(bank, parents)
		if err != nil { // grow gives the reason if it is tried
			return nil
		}
		then := loadOf(grown.Map(), sample)
		return &api.SplitForecast{CrossShare: then.crossShare, Capacity: now.busiest / then.busiest}
	}
	clusters := slices.Sorted(slices.Values(bank.Map().Shards()))
	for _, parent := range clusters {
		if s := after(parent); s != nil {
			s.Cluster = parent.String()
			f.Splits = append(f.Splits, *s)
		}
	}
	if len(clusters) > 1 {
		f.All = after(clusters...)
	}
	return f
}

func split(bank *shard.Topology, parents []shard.ID) (_ *shard.Topology, err error) {
	for _, parent := range parents {
		if bank, err = bank.Grow(bank.NextSplit(parent, "forecast.invalid")); err != nil {
			return nil, err
		}
	}
	return bank, nil
}

// load is what a sample costs under one placement.
type load struct {
	crossShare float64
	busiest    float64 // the work of the cluster that has most
}

func loadOf(placement shard.Map, sample []ledger.Operation) load {
	clusters := placement.Shards()
	work := make([]float64, len(clusters))
	crossing := 0
	for _, payment := range sample {
		route, _ := ledger.Route(placement, payment) // the bank has accepted it
		crosses := len(route.Shards()) > 1
		if crosses {
			crossing++
		}
		for i, cluster := range clusters {
			switch {
			case !route.Has(cluster):
				work[i] += bystanderWork
			case crosses:
				work[i] += crossWork
			default:
				work[i] += localWork
			}
		}
	}
	return load{crossShare: float64(crossing) / float64(len(sample)), busiest: slices.Max(work)}
}
