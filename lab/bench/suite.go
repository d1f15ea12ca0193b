package bench

import (
	"fmt"
	"slices"
	"time"

	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/frontend/report"
)

// Row describes one benchmark: a workload and the bank that it runs on.
type Row struct {
	Name, Load   string
	Figure, Unit string
	Shards       int
	Options      loadtest.Options
	HTTP         bool // send the load through the HTTP API
	// Restart, if not 0, makes the row measure the restart of a replica that has this many
	// transfers.
	Restart int
	// Spread marks the row with one hot account. Its throughput is divided by that of the same
	// workload without a hot account.
	Spread bool

	// The next five fields are for the growth table. The first row of a Group is its baseline.
	// Share sets the request rate as a fraction of the baseline's throughput. Window selects one
	// window of the baseline's run, counting from 1.
	Group    string
	Accounts uint64 // 0 means the default
	Replicas int    // 0 means the default
	Share    float64
	Window   int

	ServerProcs int // GOMAXPROCS of the servers; 0: the default of raftbank bench
}

// Units of the suite's metrics.
const (
	unitRate    = "1/s"
	unitUs      = "us"
	unitSeconds = "s"
	unitRatio   = "ratio"
)

// The number of transfers that the restart benchmark commits before it kills a replica.
const (
	restartTransfers      = 20_000_000
	restartTransfersQuick = 200_000
)

// idsTransfers is the length of the runs that compare the forms of ids.
const idsTransfers = 5_000_000

// Standard returns the standard table: the workloads that are used to compare versions. quick
// shortens the runs, for a rough result.
func Standard(quick bool, seed uint64) []Row {
	row := func(name, load, figure, unit string, shards int, o loadtest.Options) Row {
		o.Seed, o.Warmup, o.Duration = seed, 3*time.Second, 20*time.Second
		if quick {
			o.Warmup, o.Duration = time.Second, 2*time.Second
		}
		return Row{Name: name, Load: load, Figure: figure, Unit: unit, Shards: shards, Options: o}
	}
	const tps, p50, p99 = "transfers per second", "latency, p50", "latency, p99"
	rows := []Row{
		row("batches", "one shard, batches of 8190", tps, unitRate, 1, loadtest.Options{Clients: 2, Batch: 8190, InFlight: 4}),
		row("shards", "three shards, all intra-shard, batches of 8190", tps, unitRate, 3, loadtest.Options{Clients: 3, Batch: 8190, InFlight: 4}),
		row("singles", "one shard, single transfers, 1,024 in flight on 8 connections", tps, unitRate, 1, loadtest.Options{Clients: 8, Batch: 1, InFlight: 128}),
		row("clients", "one shard, single transfers, 64 clients, 1 in flight each", tps, unitRate, 1, loadtest.Options{Clients: 64, Batch: 1, InFlight: 1}),
		row("one", "one shard, one client, one transfer in flight", p50, unitUs, 1, loadtest.Options{Clients: 1, Batch: 1, InFlight: 1}),
		row("tail", "one shard, saturated with batches of 2048", p99, unitUs, 1, loadtest.Options{Clients: 2, Batch: 2048, InFlight: 8}),
		row("cross-one", "two shards, one client, one cross-shard transfer in flight", p50, unitUs, 2, loadtest.Options{Clients: 1, Batch: 1, InFlight: 1, Cross: 100}),
		row("cross", "two shards, cross-shard batches of 4096", tps, unitRate, 2, loadtest.Options{Clients: 2, Batch: 4096, InFlight: 4, Cross: 100}),
		row("hot", "one shard, 64 clients, one hot account, against spread load", "throughput, hot over spread", unitRatio, 1,
			loadtest.Options{Clients: 64, Batch: 1, InFlight: 1, Hot: 1}),
		row("restart", "one shard, a replica with 20 million transfers killed and started", "time until it serves", unitSeconds, 1,
			loadtest.Options{Clients: 2, Batch: 8190, InFlight: 4}),
	}
	rows[0].Options.Duration *= 3
	rows[8].Spread = true
	rows[9].Restart = restartTransfers
	if quick {
		rows[9].Restart, rows[9].Load = restartTransfersQuick, "one shard, a replica with 200,000 transfers killed and started"
	}
	for _, ids := range []loadtest.IDs{loadtest.OrderedIDs, loadtest.UUIDs, loadtest.TextIDs} {
		r := row("ids-"+string(ids), "one shard, batches of 1000, "+string(ids)+" ids", tps, unitRate, 1, loadtest.Options{Clients: 1, Batch: 1000, InFlight: 4, IDs: ids})
		if !quick {
			r.Options.Transfers, r.Options.Warmup, r.Options.Duration = idsTransfers, 0, 10*time.Minute
		}
		rows = append(rows, r)
	}
	shop := func(name, load string, batch, inFlight int) {
		r := row(name, "shop payments, three shards, "+load, tps, unitRate, 3,
			loadtest.Options{Workload: loadtest.Shop, Clients: 1, Batch: batch, InFlight: inFlight, Cross: loadtest.AsPairsFall})
		if quick {
			r.Options.Customers = loadtest.DefaultCustomers
		}
		viaHTTP := r
		viaHTTP.Name, viaHTTP.Load, viaHTTP.HTTP = name+"-http", r.Load+", over HTTP", true
		rows = append(rows, r, viaHTTP)
	}
	shop("shop", "batches of 1000", 1000, 4)
	shop("shop-singles", "64 callers, 1 in flight each", 1, 64)
	return rows
}

// Value returns the row's main metric from the report of a run.
func (r *Row) Value(b *report.Bench) float64 {
	switch r.Figure {
	case "latency, p50":
		return float64(b.LatencyUs.P50)
	case "latency, p99":
		return float64(b.LatencyUs.P99)
	}
	return b.TPS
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

// MedianNames are the column headers for Medians. The prefix ">" makes Table align a column to the
// right.
var MedianNames = []string{">tps", ">p50 us", ">p99 us", ">servers' CPU us", ">client's CPU us", ">servers' MiB"}

// Medians returns the median of each metric in MedianNames over a row's runs, or 0 for a metric
// that was not measured.
func (r *SuiteRow) Medians() []float64 {
	values := make([][]float64, len(MedianNames))
	for i := range r.Runs {
		b := &r.Runs[i]
		for j, v := range []*float64{&b.TPS, nil, nil, b.CPUUsPerTransfer.Servers, b.CPUUsPerTransfer.Client} {
			if v != nil {
				values[j] = append(values[j], *v)
			}
		}
		values[1], values[2] = append(values[1], float64(b.LatencyUs.P50)), append(values[2], float64(b.LatencyUs.P99))
		if b.RSSBytes != nil {
			values[5] = append(values[5], float64(*b.RSSBytes>>20))
		}
	}
	var out []float64
	for _, v := range values {
		out = append(out, Median(v))
	}
	return out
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
	flag("replicas", r.Replicas, 0)
	flag("accounts", r.Accounts, uint64(0))
	flag("server-procs", r.ServerProcs, 0)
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
	if r.HTTP {
		args = append(args, "--http")
	}
	return args
}
