package benchcmd

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/sandbox"
	"raftbank/internal/frontend/cli/supervisor"
	"raftbank/internal/frontend/clientserver"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/opsclient"
	"raftbank/internal/support/freeport"
	"raftbank/internal/text/human"
)

// spawnBank starts a bank for one run. The caller must call end, even after an error.
func spawnBank(ctx context.Context, a *app.App, p benchArgs, t *shard.Topology) (b *sandbox.Bank, end func(), err error) {
	b, end, err = sandbox.New(p.Bank.DataDir, t)
	if err != nil {
		return nil, end, err
	}
	if n := serverProcs(p.Bank); n > 0 && a.Getenv("GOMAXPROCS") == "" {
		b.Processes.Env = append(b.Processes.Env, fmt.Sprintf("GOMAXPROCS=%d", n))
	}
	if p.Bank.DataDir != "" || p.Restart {
		b.Patience = benchReplayTimeout
	}
	usualArgs := b.Processes.Args
	b.Processes.Args = func(n int) []string {
		args := usualArgs(n)
		if p.Profile != "" {
			args = append(args, "--cpu-profile", filepath.Join(p.Profile, fmt.Sprintf("server-%d.pprof", n)))
		}
		return args
	}
	a.Notef("starting %s", human.Plural(len(t.Servers()), "server"))
	return b, end, startAndAwait(ctx, b)
}

// benchReplayTimeout limits the wait for servers that start with data. They all replay their logs and
// load their id filters at once, on the same cores.
const benchReplayTimeout = 2 * time.Minute

// serverProcs returns GOMAXPROCS of every server, or 0 to leave it to Go.
func serverProcs(b benchBankArgs) int {
	return cmp.Or(b.ServerProcs, supervisor.ServerProcs(b.Shards*b.Replicas))
}

// benchTopology returns a bank on free local ports, with the accounts divided evenly among its
// shards.
func benchTopology(b benchBankArgs) (*shard.Topology, error) {
	if b.ServerProcs < 0 {
		return nil, exit.Usagef("invalid --server-procs %d: must be positive, or 0 for the default", b.ServerProcs)
	}
	if b.Shards < 1 || b.Shards > shard.MaxClusters || (b.Replicas != 1 && b.Replicas != 3 && b.Replicas != 5) {
		return nil, exit.Usagef("invalid --shards %d or --replicas %d: a bank has 1 to %d shards with 1, 3 or 5 replicas each", b.Shards, b.Replicas, shard.MaxClusters)
	}
	if b.Accounts < uint64(2*b.Shards) || b.Accounts > shard.MaxAccounts {
		return nil, exit.Usagef("invalid --accounts %d: must be at least 2 per shard and at most %d", b.Accounts, shard.MaxAccounts)
	}
	ports, err := freeport.Take(b.Shards * b.Replicas)
	if err != nil {
		return nil, exit.Errorf(client.CodeInternal, "%v", err)
	}
	return loadtest.Topology(b.Shards, b.Accounts, ports), nil
}

// benchTarget prepares a bank for the workload, and returns what the load is sent to. With --http
// that is a client server in this process, on a free loopback port, until stop is called.
func benchTarget(ctx context.Context, a *app.App, p benchArgs, t *shard.Topology, bank *loadtest.Bank) (target loadtest.Target, stop func(), err error) {
	if p.Load.Workload.Named() {
		a.Notef("opening the accounts of %s", human.Plural(cmp.Or(p.Load.Customers, loadtest.DefaultCustomers), "customer"))
		if err := bank.OpenShop(ctx); err != nil {
			return nil, nil, err
		}
		if p.Spawn {
			// If the servers cannot be observed, the load starts while they still index the set-up.
			_, _ = loadtest.AwaitQuiet(ctx, bank.Processes...)
		}
	}
	if !p.HTTP {
		return bank, func() {}, nil
	}
	options := clientserver.Options{Topology: t, Log: a.Err, Host: "127.0.0.1"}
	options.Connect = func(clienthook.Hook, client.Options) (clientserver.Bank, error) {
		c, release, err := bank.Client(ctx, 0)
		return loadClient{opsclient.Wrap(c), release}, err
	}
	listener, err := options.Listen()
	if err != nil {
		return nil, nil, exit.Errorf(client.CodeInternal, "cannot start the HTTP server: %v", err)
	}
	server, err := clientserver.Start(options, listener)
	if err != nil {
		return nil, nil, err
	}
	return &loadtest.HTTP{Bank: bank, URL: "http://" + server.Addr}, server.Close, nil
}

// loadClient is a client with the workload's deadline and name cache.
type loadClient struct {
	*opsclient.Client
	release func() error
}

// Close returns the client to the load.
func (c loadClient) Close() error { return c.release() }

// timeRestart kills all servers, starts them again, and returns the milliseconds until every
// cluster serves.
func timeRestart(ctx context.Context, b *sandbox.Bank) (*float64, error) {
	for _, s := range b.Topology().Servers() {
		if err := b.Processes.Kill(int(s.ID)); err != nil {
			return nil, err
		}
	}
	began := time.Now()
	if err := startAndAwait(ctx, b); err != nil {
		return nil, err
	}
	ms := time.Since(began).Seconds() * 1000
	return &ms, nil
}

// startAndAwait starts a bank and waits for it with a temporary client.
func startAndAwait(ctx context.Context, b *sandbox.Bank) error {
	c, err := app.Connect(clienthook.Hook{Topology: b.Topology()}, client.Options{})
	if err != nil {
		return err
	}
	defer c.Close()
	b.Client = c
	return b.Start(ctx)
}
