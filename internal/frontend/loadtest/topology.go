package loadtest

import (
	"fmt"

	"raftbank/internal/core/shard"
)

// Opening is the opening balance of each account in a benchmark. It is far more than a run can
// spend.
const Opening = 1_000_000_000_000

// Topology returns the layout of a bank for a benchmark, with one server on each of the loopback
// ports. Accounts and servers are divided evenly among the shards.
func Topology(shards int, accounts uint64, ports []int) *shard.Topology {
	t := &shard.Topology{OpeningBalance: Opening}
	first, replicas := shard.Account(1), len(ports)/shards
	for i := range shards {
		n := accounts / uint64(shards)
		if uint64(i) < accounts%uint64(shards) {
			n++
		}
		c := shard.Cluster{Shard: shard.ID(i + 1), Range: shard.Range{First: first, Last: first + shard.Account(n) - 1}}
		first += shard.Account(n)
		for j := i * replicas; j < (i+1)*replicas; j++ {
			c.Servers = append(c.Servers, shard.Server{ID: shard.ServerID(j + 1), Addr: fmt.Sprintf("127.0.0.1:%d", ports[j])})
		}
		t.Clusters = append(t.Clusters, c)
	}
	return t
}
