package supervisor

import (
	"runtime"
	"slices"
	"testing"

	"raftbank/internal/core/shard"
)

func TestServersShareTheCores(t *testing.T) {
	for _, c := range []struct {
		servers int
		own     string
		limited bool
	}{{runtime.NumCPU() + 1, "", true}, {runtime.NumCPU() + 1, "4", false}, {runtime.NumCPU(), "", false}} {
		t.Setenv("GOMAXPROCS", c.own)
		topology := &shard.Topology{Clusters: shard.NewClusters(c.servers)}
		topology.Place("127.0.0.1")
		b, err := NewBank(BankOptions{Topology: topology})
		if err != nil {
			t.Fatal(err)
		}
		if got := slices.Contains(b.sup.Env, "GOMAXPROCS=1"); got != c.limited {
			t.Errorf("%d servers, GOMAXPROCS=%q: limited to one thread: %v, want %v", c.servers, c.own, got, c.limited)
		}
	}
}
