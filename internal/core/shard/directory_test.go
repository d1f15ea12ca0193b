package shard

import (
	"slices"
	"testing"
)

func TestDirectory(t *testing.T) {
	topology := DefaultTopology()
	slices.Reverse(topology.Clusters)
	d := topology.Directory()
	topology.Clusters[1].Servers[1].Addr = "changed later"
	if got := d.Shards(); !slices.Equal(got, []ID{1, 2, 3}) {
		t.Errorf("shards %v, want C1, C2 and C3", got)
	}
	if id, ok := d.ShardOf(5); id != 2 || !ok || d.Addr(5) != "127.0.0.1:9005" || d.Servers(2)[0].ID != 4 {
		t.Errorf("server 5 stores %s at %q, with %v", id, d.Addr(5), d.Servers(2))
	}
	if _, ok := d.ShardOf(10); ok || d.Addr(10) != "" || d.Servers(4) != nil {
		t.Error("found a server or a shard that is not configured")
	}
}
