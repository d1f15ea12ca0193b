//go:build upgrade

package upgrade

import (
	"fmt"
	"testing"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/opsclient"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

// streamedAccounts make a checkpoint of many jobs and two files.
const streamedAccounts = 40_000

// TestRollbackOverCheckpoints lets the last release and this version take turns on the only server of a
// bank, so that no peer can help. Each starts from a checkpoint of all accounts that the other wrote.
func TestRollbackOverCheckpoints(t *testing.T) {
	u := lastRelease(t, oneCluster(t, 1, streamedAccounts, 1e6), "--log-segment", "1", "--checkpoint-size", "1")
	for _, program := range []string{u.new, u.old, u.new} {
		index := u.payUntilCheckpoint()
		u.restartAll(program)
		if got := u.checkpointIndex(); got < index {
			t.Fatalf("%s starts from a checkpoint at index %d, want %d", program, got, index)
		}
		u.run(0, "check conservation")
	}
}

// oneCluster returns a bank of one cluster on free ports.
func oneCluster(t *testing.T, servers int, accounts shard.Account, opening uint64) *shard.Topology {
	ports, err := freeport.Take(servers)
	must(t, err)
	cluster := shard.Cluster{Shard: 1, Range: shard.Range{First: 1, Last: accounts}}
	for i, port := range ports {
		cluster.Servers = append(cluster.Servers, shard.Server{ID: shard.ServerID(i + 1), Addr: fmt.Sprintf("127.0.0.1:%d", port)})
	}
	return &shard.Topology{OpeningBalance: opening, Clusters: []shard.Cluster{cluster}}
}

func (u *upgrade) checkpointIndex() uint64 {
	status, err := opsclient.Wrap(u.Client).Status(u.t.Context())
	u.must(err)
	return status.Cluster(1).Servers[0].Counters["checkpoint_index"]
}

// payUntilCheckpoint changes every page of accounts until there is a new checkpoint, and returns its
// index.
func (u *upgrade) payUntilCheckpoint() uint64 {
	before := u.checkpointIndex()
	_, err := process.Await(runBound, "the server has a new checkpoint", func() (bool, string) {
		var transfers []client.Transfer
		for from := client.Account(1); from < streamedAccounts; from += 10 {
			transfers = append(transfers, client.Transfer{ID: client.NewID(), From: from, To: from + 1, Amount: client.Units(1)})
		}
		_, err := u.Client.TransferBatch(u.t.Context(), transfers)
		u.must(err)
		return u.checkpointIndex() > before, fmt.Sprint("the last one is at index ", before)
	})
	u.must(err)
	return u.checkpointIndex()
}
