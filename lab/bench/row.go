package bench

import (
	"fmt"
	"slices"

	"raftbank/internal/frontend/loadtest"
)

// Row describes one benchmark: a workload and the bank that it runs on.
type Row struct {
	Shards  int
	Options loadtest.Options
}

// Median returns the median of values, or 0 if there are none.
func Median(values []float64) float64 {
	s := slices.Sorted(slices.Values(values))
	switch n := len(s); {
	case n == 0:
		return 0
	case n%2 == 1:
		return s[n/2]
	default:
		return (s[n/2-1] + s[n/2]) / 2
	}
}

// Args returns the arguments of raftbank for one run of the row.
func (r *Row) Args() []string {
	o := &r.Options
	args := []string{"bench", "--spawn"}
	flag := func(name string, value, unless any) {
		if value != unless {
			args = append(args, "--"+name, fmt.Sprint(value))
		}
	}
	flag("shards", r.Shards, 0)
	flag("clients", o.Clients, 0)
	flag("batch", o.Batch, 0)
	flag("in-flight", o.InFlight, 0)
	flag("warmup", o.Warmup, nil)
	flag("duration", o.Duration, nil)
	flag("seed", o.Seed, nil)
	flag("cross", o.Cross, loadtest.AsPairsFall)
	flag("skew", o.Skew, 0.0)
	flag("hot", o.Hot, 0)
	flag("reads", o.Reads, 0)
	flag("rate", o.Rate, 0.0)
	flag("queue", o.Queue, 0)
	flag("workload", string(o.Workload), "")
	flag("customers", o.Customers, 0)
	flag("ids", string(o.IDs), "")
	flag("transfers", o.Transfers, 0)
	return args
}
