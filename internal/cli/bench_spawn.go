package cli

import (
	"context"
	"fmt"
	"path/filepath"
	"runtime"

	"raftbank/client"
	"raftbank/internal/clienthook"
	"raftbank/internal/freeport"
	"raftbank/internal/loadtest"
	"raftbank/internal/shard"
)

// spawnBank starts a bank of its own for a load. end stops it.
func (a *App) spawnBank(ctx context.Context, p benchArgs, t *shard.Topology) (b *demoBank, end func(), err error) {
	b, end, err = makeBank(p.Bank.DataDir, t)
	if err != nil {
		return nil, end, err
	}
	if n := serverProcs(p.Bank); n > 0 && a.Getenv("GOMAXPROCS") == "" {
		b.sup.env = append(b.sup.env, fmt.Sprintf("GOMAXPROCS=%d", n))
	}
	b.sup.args = func(n int) []string {
		args := append(b.serverArgs(n), "--log-segment", fmt.Sprint(benchSegmentMiB))
		if p.Profile != "" {
			args = append(args, "--cpu-profile", filepath.Join(p.Profile, fmt.Sprintf("server-%d.pprof", n)))
		}
		return args
	}
	c, err := client.Open(clienthook.Topology(t), "")
	if err != nil {
		return b, end, err
	}
	defer c.Close()
	b.client = c
	a.notef("starting %s", plural(len(t.Servers()), "server"))
	return b, end, b.startAll(ctx)
}

// benchSegmentMiB is the size of the log's files in a bank of the bench: large loads fill the default every 50,000 transfers.
const benchSegmentMiB = 64

// serverProcs returns GOMAXPROCS of every server: if they outnumber the cores, more threads per server
// only take turns.
func serverProcs(b benchBankArgs) int {
	if b.ServerProcs == 0 && b.Shards*b.Replicas > runtime.NumCPU() {
		return 1
	}
	return b.ServerProcs
}

// benchTopology returns a bank on free ports of this machine, with accounts dealt evenly.
func benchTopology(b benchBankArgs) (*shard.Topology, error) {
	if b.ServerProcs < 0 {
		return nil, usageError("invalid --server-procs %d: must be positive, or 0 for the default", b.ServerProcs)
	}
	if b.Shards < 1 || b.Shards > shard.MaxClusters || (b.Replicas != 1 && b.Replicas != 3 && b.Replicas != 5) {
		return nil, usageError("invalid --shards %d or --replicas %d: a bank has 1 to %d shards with 1, 3 or 5 replicas each", b.Shards, b.Replicas, shard.MaxClusters)
	}
	if b.Accounts < uint64(2*b.Shards) || b.Accounts > shard.MaxAccounts {
		return nil, usageError("invalid --accounts %d: must be at least 2 per shard and at most %d", b.Accounts, shard.MaxAccounts)
	}
	ports, err := freeport.Take(b.Shards * b.Replicas)
	if err != nil {
		return nil, failure(client.CodeInternal, "%v", err)
	}
	return loadtest.Topology(b.Shards, b.Accounts, ports), nil
}

// pids returns the servers' processes; of no bank, none.
func (b *demoBank) pids() (pids []int) {
	if b == nil {
		return nil
	}
	for _, server := range b.topology.Servers() {
		if c, err := b.sup.child(int(server.ID)); err == nil {
			pids = append(pids, c.cmd.Process.Pid)
		}
	}
	return pids
}
