package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"time"

	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/support/freeport"
	"raftbank/lab/bench"
	"raftbank/lab/fixtures/process"
)

// restartShare is the fraction of the machine's memory at which restartReplica stops adding
// transfers.
const restartShare = 0.4

// restartReplica fills a bank of one shard with transfers, kills a follower and restarts it. It
// returns how long the follower took to apply everything that was committed before the restart.
func restartReplica(ctx context.Context, raftbank string, row *bench.Row) (time.Duration, error) {
	dir, err := os.MkdirTemp("", "raftlab-restart-")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	replicas := cmp.Or(row.Replicas, 3)
	ports, err := freeport.Take(replicas)
	if err != nil {
		return 0, err
	}
	bank, err := process.NewBank(raftbank, dir, loadtest.Topology(1, cmp.Or(row.Accounts, 3000), ports))
	if err != nil {
		return 0, err
	}
	defer func() { _ = bank.Close() }() // a failed cleanup does not affect the measurement
	for id := range replicas {
		if err := bank.Start(id + 1); err != nil {
			return 0, err
		}
	}
	memory, filled := float64(loadtest.Machine().MemoryBytes), 0
	for filled < row.Restart {
		r, err := bench.Measure(ctx, raftbank, []string{"bench", "--config", bank.Config, "--clients", "2", "--batch", "8190", "--in-flight", "4", "--warmup", "0s", "--duration", "2s"})
		if err != nil {
			return 0, err
		}
		filled += r.Committed
		if memory > 0 && r.RSSBytes != nil && float64(*r.RSSBytes) > restartShare*memory {
			_, _ = fmt.Fprintf(os.Stderr, "stopped filling the bank at %d transfers: the servers use %d MiB of memory\n", filled, *r.RSSBytes>>20)
			break
		}
	}
	leader, err := bank.Leader(1, 0)
	if err != nil {
		return 0, err
	}
	follower := leader%replicas + 1
	if err := bank.Kill(follower); err != nil {
		return 0, err
	}
	if err := bank.Start(follower); err != nil {
		return 0, err
	}
	return bank.Serving(follower)
}
