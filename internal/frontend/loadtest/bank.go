package loadtest

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"sync/atomic"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/opsclient"
	"raftbank/internal/serverapi/opsapi"
)

// Bank is a running raftbank as a Target.
type Bank struct {
	topology *shard.Topology
	clusters []shard.Cluster // the clusters that Connect reaches
	token    string
	deadline time.Duration
	o        Options
	control  *opsclient.Client               // for status queries and checks; it carries no load
	latest   *atomic.Pointer[shard.Topology] // what control has learned from the servers
	id       *atomic.Pointer[txn.BankID]     // likewise
	misses   *atomic.Uint64                  // names that the load's clients did not find in their caches

	opener             *client.Client // the client that OpenShop has used, or nil
	openerSkipsIDCheck bool

	// Processes are the servers' process ids, if they are known and local. Usage reads their
	// resource use from the kernel, which responds at once even if a server is overloaded. Set
	// before the first use.
	Processes []int
	// Dirs are the servers' data directories, if they are known. Set before the first use.
	Dirs []string
}

// statusTries is the number of attempts to read the servers' counters. A saturated server may not
// respond in time.
const statusTries = 8

// OpenBank returns a running bank as a Target. The caller must close it. An open bank needs no
// token.
// Errors: those of client.Open.
func OpenBank(t *shard.Topology, token string, o Options, deadline time.Duration) (*Bank, error) {
	hook := clienthook.Hook{Topology: t, Latest: new(atomic.Pointer[shard.Topology]), Bank: new(atomic.Pointer[txn.BankID])}
	control, err := client.OpenWith(clienthook.With(context.Background(), hook), "", client.Options{Token: token, Deadline: deadline})
	if err != nil {
		return nil, err
	}
	return &Bank{topology: t, clusters: t.Clusters, token: token, deadline: deadline, o: o, control: opsclient.Wrap(control), latest: hook.Latest, id: hook.Bank, misses: new(atomic.Uint64)}, nil
}

// With returns the same bank as a target for another load, which must have the same customers. The
// two share their connections, so close only b.
func (b *Bank) With(o Options) *Bank {
	other := *b
	other.o = o
	return &other
}

// inFlight returns the number of transfers that a client has in flight.
func (b *Bank) inFlight() int { return b.o.Batch * b.o.InFlight }

// Topology asks the servers which clusters the bank has, since the configuration may lack a split
// or list one that has not happened. Call it before the first Connect.
// Errors: client.ErrClosed.
func (b *Bank) Topology(ctx context.Context) (*shard.Topology, error) {
	if _, err := b.control.Status(ctx); err != nil {
		return nil, err
	}
	t := b.latest.Load()
	b.clusters = t.Clusters
	return t, nil
}

// Close ends the bank's own connections; sessions are closed by Run.
func (b *Bank) Close() error {
	if b.opener != nil {
		return errors.Join(b.opener.Close(), b.control.Close())
	}
	return b.control.Close()
}

// Connect implements Target. It reads a balance from every cluster, so that the connections are
// open and the leaders are known before the load starts.
func (b *Bank) Connect(ctx context.Context, n int) (Session, error) {
	c, release, err := b.Client(ctx, n)
	if err != nil {
		return nil, err
	}
	for i := range b.clusters {
		if _, err := c.Balance(ctx, client.Account(b.clusters[i].Range.First)); err != nil {
			return nil, errors.Join(err, release())
		}
	}
	return &bankSession{c, release}, nil
}

// Usage implements Target with the servers' status counters, and with the kernel's for b.Processes.
// A server that does not respond is an error, because a partial sum of CPU time would make the bank
// look faster than it is.
func (b *Bank) Usage(ctx context.Context) (map[string]uint64, error) {
	var local map[string]uint64
	var localErr error
	if len(b.Processes) > 0 {
		local, localErr = ProcessUsage(b.Processes...)
	}
	out, err := b.counters(ctx)
	if out == nil {
		out = map[string]uint64{}
	}
	if localErr == nil {
		maps.Copy(out, local)
	}
	if len(b.Dirs) > 0 {
		out[UsageStored] = storedBytes(b.Dirs...)
	}
	if b.o.Workload.sendsPayments() {
		out[UsageNameMisses] = b.misses.Load()
	}
	return out, err
}

// storedBytes returns the size of the history, all indexes and the checkpoints in some data
// directories. They are in subdirectories; the files at the top are the Raft log, whose size is
// bounded. It skips files that it cannot read, because a running server deletes files at any time.
func storedBytes(dirs ...string) (sum uint64) {
	for _, dir := range dirs {
		_ = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
			if err == nil && e.Type().IsRegular() && filepath.Dir(path) != filepath.Clean(dir) {
				if info, err := e.Info(); err == nil {
					sum += uint64(info.Size())
				}
			}
			return nil
		})
	}
	return sum
}

func (b *Bank) counters(ctx context.Context) (map[string]uint64, error) {
	var last error
	for range statusTries {
		status, err := b.control.Status(ctx)
		if err != nil {
			return nil, err
		}
		var all []map[string]uint64
		last = nil
		for _, c := range status.Shards {
			for i := range c.Servers {
				if s := &c.Servers[i]; !s.Up && last == nil {
					last = fmt.Errorf("server %d did not report its metrics: %s", s.Server, s.Note)
				}
				all = append(all, c.Servers[i].Counters)
			}
		}
		if last == nil || ctx.Err() != nil {
			return SumUsage(all), last
		}
	}
	return nil, last
}

// SumUsage adds up the counters of several servers. It omits a counter that any of them lacks.
func SumUsage(all []map[string]uint64) map[string]uint64 {
	out := map[string]uint64{}
	for _, name := range usageNames {
		var sum uint64
		known := len(all) > 0
		for _, one := range all {
			n, ok := one[name]
			known = known && ok
			sum += n
		}
		if known {
			out[name] = sum
		}
	}
	if _, known := out[UsageRSS]; known {
		for _, one := range all {
			out[UsagePeak] = max(out[UsagePeak], one[UsageRSS])
		}
	}
	return out
}

// Check asks whether money was conserved and replicas agree.
func (b *Bank) Check(ctx context.Context) (opsapi.Check, error) {
	return b.control.CheckConservation(ctx)
}

// Versions returns the program version that the servers report, or "" if none does. If they differ,
// it returns the first two as "A and B".
func (b *Bank) Versions(ctx context.Context) (string, error) {
	status, err := b.control.Status(ctx)
	if err != nil {
		return "", err
	}
	text := ""
	for _, c := range status.Shards {
		for i := range c.Servers {
			if v := c.Servers[i].Version; v != "" && v != text {
				if text != "" {
					return text + " and " + v, nil
				}
				text = v
			}
		}
	}
	return text, nil
}

type bankSession struct {
	c       *client.Client
	release func() error
}

// Transfer implements Session. It sends a single transfer with client.Transfer, as an application
// would, and several with TransferMany.
func (s *bankSession) Transfer(ctx context.Context, ts []client.Transfer) (client.Tally, error) {
	if len(ts) > 1 {
		tally, err := s.c.TransferMany(ctx, ts)
		return tally, fatalOnly(err)
	}
	r, err := s.c.Transfer(ctx, ts[0])
	if err == nil {
		return client.Tally{Committed: []client.Commits{{Kind: r.Kind, Count: 1, Latency: r.Latency}}}, nil
	}
	return client.Tally{Others: []client.Other{{Result: r}}}, fatalOnly(err)
}

// fatalOnly returns err if it must end the run, and nil otherwise. A transfer that did not commit
// is only counted.
func fatalOnly(err error) error {
	if errors.Is(err, client.ErrClosed) || errors.Is(err, client.ErrUnauthorised) {
		return err
	}
	return nil
}

// Read implements Session.
func (s *bankSession) Read(ctx context.Context, a client.Account) error {
	_, err := s.c.Balance(ctx, a)
	return err
}

// Close implements Session.
func (s *bankSession) Close() error { return s.release() }
