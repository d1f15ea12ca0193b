package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/frontend/report"
	"raftbank/lab/bench"
)

// raftbankName is the system that the others are compared with.
const raftbankName = "raftbank"

// Other ways to run raftbank, for the shop workload.
const (
	raftbankHTTP     = "raftbank-http"
	raftbankOneShard = "raftbank-1-shard" // three servers, like PostgreSQL with two standbys
)

// isRaftbank reports whether a system is raftbank, in any way.
func isRaftbank(system string) bool {
	return system == raftbankName || system == raftbankHTTP || system == raftbankOneShard
}

// shopShards is the number of shards with which raftbank runs the shop workload: the default.
const shopShards = 3

// startBound is how long a system may take to serve.
const startBound = 30 * time.Second

// errNotHere means that a peer's programs are not on this machine.
var errNotHere = errors.New("is not on this machine")

// shape is how one system is loaded. Of several numbers of clients the fastest is taken.
type shape struct {
	clients         []int
	batch, inFlight int
}

// alone is the shape with one number of clients.
func alone(clients, batch, inFlight int) shape { return shape{[]int{clients}, batch, inFlight} }

// tried is the shape of a peer of which these numbers of connections are tried.
func tried(batch int, connections ...int) shape { return shape{connections, batch, 1} }

// load is one load. Systems that differ in what suits them get a shape of their own.
type load struct {
	name, text string
	systems    []string // raftbank first
	shape      shape
	shapes     map[string]shape
	shards     int
	cross      int
	workload   loadtest.Workload
	chosen     map[string]int // of a system with several numbers of clients, the one that all of its runs have
}

// peer is a system other than raftbank.
type peer interface {
	loadtest.Target
	// settings says how it runs, version what it is, in words.
	settings() string
	version() string
	// versions are those of what it is made of, and how it was built.
	versions() map[string]string
	// check reports whether the sum of all balances is what was opened with.
	check(ctx context.Context) (bool, error)
	stop()
}

// starter starts a peer in a directory, with accounts of its own.
// Errors: errNotHere.
type starter func(ctx context.Context, o *options, dir string, t *shard.Topology) (peer, error)

const (
	pgSingle = "postgres"
	pgSync   = "postgres-sync"
	pgFair   = "postgres-fair"
	pgTwo    = "postgres-2pc"
	etcdName = "etcd"
)

var peers = map[string]starter{pgSingle: startPostgres, pgSync: startPostgresSync, pgFair: startPostgresFair, pgTwo: startPostgresTwo, etcdName: startEtcd}

var loads = []load{
	{name: "shop", text: "shop payments in batches of 1000", shards: 1, cross: loadtest.AsPairsFall, workload: loadtest.Shop,
		systems: []string{raftbankName, raftbankHTTP, raftbankOneShard, pgFair, pgSync}, shape: alone(1, 1000, 4),
		shapes: map[string]shape{pgFair: tried(1000, 1, 2, 4, 8), pgSync: tried(1000, 1, 2, 4, 8)}},
	{name: "shop-singles", text: "shop payments from 64 callers, one in flight each", shards: 1, cross: loadtest.AsPairsFall, workload: loadtest.Shop,
		systems: []string{raftbankName, raftbankHTTP, raftbankOneShard, pgFair, pgSync}, shape: alone(1, 1, 64),
		shapes: map[string]shape{pgFair: alone(64, 1, 1), pgSync: alone(64, 1, 1)}},
	{name: "one", text: "one client, one transfer in flight", shards: 1,
		systems: []string{raftbankName, pgSync, pgSingle, etcdName}, shape: alone(1, 1, 1)},
	{name: "clients", text: "64 clients, one transfer in flight each", shards: 1,
		systems: []string{raftbankName, pgSync, pgSingle, etcdName}, shape: alone(64, 1, 1)},
	{name: "many", text: "single transfers, as many in flight as suit the system", shards: 1,
		systems: []string{raftbankName, pgSync, pgSingle, etcdName}, shape: tried(1, 16, 32, 64, 128, 256),
		shapes: map[string]shape{raftbankName: alone(8, 1, 128), etcdName: tried(1, 64, 256, 512)}},
	{name: "batches", text: "batches of 4096; PostgreSQL: one transaction each, on as many connections as make it fastest", shards: 1,
		systems: []string{raftbankName, pgSync, pgSingle}, shape: tried(4096, 1, 2, 4, 8),
		shapes: map[string]shape{raftbankName: alone(2, 4096, 4)}},
	{name: "cross-one", text: "one client, one transfer between two shards in flight", shards: 2, cross: 100,
		systems: []string{raftbankName, pgTwo}, shape: alone(1, 1, 1)},
	{name: "cross-many", text: "transfers between two shards, as many in flight as suit the system", shards: 2, cross: 100,
		systems: []string{raftbankName, pgTwo}, shape: tried(1, 8, 16, 32, 64),
		shapes: map[string]shape{raftbankName: alone(8, 1, 128)}},
}

// shapeOf returns the shape of a system.
func (l *load) shapeOf(system string) shape {
	if own, ok := l.shapes[system]; ok {
		return own
	}
	return l.shape
}

// options returns the load for a system: with the chosen number of clients, or the first.
func (l *load) options(o *options, system string) loadtest.Options {
	s := l.shapeOf(system)
	clients := s.clients[0]
	if n, ok := l.chosen[system]; ok {
		clients = n
	}
	load := loadtest.Options{Clients: clients, Batch: s.batch, InFlight: s.inFlight, Cross: l.cross, Workload: l.workload,
		Warmup: o.warmup, Duration: o.duration, Seed: o.seed}
	if l.workload == loadtest.Shop {
		load.Customers = o.customers
	}
	return load
}

// measure puts a load on one system that runs for this alone, and adds the run to the table.
func measure(ctx context.Context, o *options, dir string, l *load, name string, out *bench.Suite) error {
	if isRaftbank(name) {
		row := bench.Row{Shards: l.shards, Accounts: o.accounts, Options: l.options(o, name), HTTP: name == raftbankHTTP}
		if l.workload == loadtest.Shop && name != raftbankOneShard {
			row.Shards = shopShards
		}
		r, err := bench.Measure(ctx, o.raftbank, row.Args())
		if err == nil {
			l.add(out, name, "3 replicas per shard, fdatasync on a majority before every answer", r)
		}
		return err
	}
	if err := choose(ctx, o, dir, l, name); err != nil {
		return err
	}
	t := topology(o, l.shards)
	p, stop, err := start(ctx, o, dir, t, name)
	if err != nil {
		return err
	}
	defer stop()
	options := l.options(o, name)
	if err := options.Validate(t); err != nil {
		return err
	}
	m, err := loadtest.Run(ctx, p, t, options, nil)
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", name, err)
	case m.Interrupted:
		return ctx.Err()
	}
	if ok, err := p.check(ctx); err != nil || !ok {
		return fmt.Errorf("%s: the sum of all balances is not what was opened with: %w", name, err)
	}
	r := m.Result()
	r.System, r.Config, r.Versions = name, loadtest.ConfigOf(t, options, 0), p.versions()
	l.add(out, name, p.version()+"; "+p.settings(), &r)
	return nil
}

// add adds a run to the row of its load and system.
func (l *load) add(out *bench.Suite, system, settings string, r *report.Bench) {
	name := l.name + ", " + system
	at := slices.IndexFunc(out.Rows, func(row bench.SuiteRow) bool { return row.Name == name })
	if at < 0 {
		at = len(out.Rows)
		out.Rows = append(out.Rows, bench.SuiteRow{Name: name, Group: l.name, Figure: "transfers per second", Unit: "1/s", Command: settings,
			Load: fmt.Sprintf("%d x %d x %d", r.Config.Clients, r.Config.Batch, r.Config.InFlight)})
	}
	maps.Copy(out.Versions, r.Versions)
	row := &out.Rows[at]
	row.Runs, row.Values = append(row.Runs, *r), append(row.Values, r.TPS)
	row.Median = bench.Median(row.Values)
}

// start starts a peer in a directory of its own. stop ends it and removes that.
func start(ctx context.Context, o *options, dir string, t *shard.Topology, name string) (p peer, stop func(), err error) {
	if dir, err = os.MkdirTemp(dir, name+"-"); err != nil {
		return nil, nil, err
	}
	if err = os.Chmod(dir, 0o755); err == nil {
		p, err = peers[name](ctx, o, dir, t)
	}
	if err != nil {
		return nil, nil, errors.Join(err, os.RemoveAll(dir))
	}
	return p, func() {
		p.stop()
		_ = os.RemoveAll(dir) // what stays is removed with the whole
	}, nil
}

const (
	// tryWindow is how long every number of connections is tried, at most; half as long a load is before it.
	tryWindow = 2 * time.Second
	// tryLimit bounds all that is tried of a system under a load, its start included.
	tryLimit = 2 * time.Minute
)

// choose finds the number of connections with which a peer is fastest under the load, unless that is known. It tries
// them on a server that is not measured: one that is has carried nothing before, like raftbank.
func choose(ctx context.Context, o *options, dir string, l *load, name string) error {
	tries := l.shapeOf(name).clients
	if _, known := l.chosen[name]; known || len(tries) == 1 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, tryLimit)
	defer cancel()
	t := topology(o, l.shards)
	p, stop, err := start(ctx, o, dir, t, name)
	if err != nil {
		return err
	}
	defer stop()
	n, err := fastest(ctx, p, t, l.options(o, name), tries)
	if err != nil {
		return fmt.Errorf("%s: try numbers of connections: %w", name, err)
	}
	if l.chosen == nil {
		l.chosen = map[string]int{}
	}
	l.chosen[name] = n
	return nil
}

// fastest puts the load on a peer with every number of connections in turn, briefly, and returns the number with the
// largest throughput.
func fastest(ctx context.Context, p peer, t *shard.Topology, load loadtest.Options, tries []int) (int, error) {
	best, most := 0, -1.0
	load.Warmup, load.Duration = min(load.Warmup, tryWindow/2), min(load.Duration, tryWindow)
	for _, n := range tries {
		load.Clients = n
		m, err := loadtest.Run(ctx, p, t, load, nil)
		if err == nil && m.Interrupted {
			err = ctx.Err()
		}
		if err != nil {
			return 0, fmt.Errorf("%d connections: %w", n, err)
		}
		r := m.Result()
		fmt.Fprintf(os.Stderr, "%d connections: %.0f transfers per second\n", n, r.TPS)
		if r.TPS > most {
			best, most = n, r.TPS
		}
	}
	return best, nil
}

// topology says which accounts each shard has, as raftbank deals them. Nobody listens at its addresses.
func topology(o *options, shards int) *shard.Topology {
	ports := make([]int, shards)
	for i := range ports {
		ports[i] = i + 1
	}
	return loadtest.Topology(shards, o.accounts, ports)
}
