package daemon

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/core/shard"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/storage/datadir"
)

func TestServerWithAnotherListOfServersDoesNotStart(t *testing.T) {
	t.Parallel()
	c := newBank(t, 2, 5)
	five := slices.Clone(c.topology.Clusters)
	c.topology.Clusters[0].Servers = five[0].Servers[:3]
	c.topology.Clusters[1].Servers = five[1].Servers[:1]
	for _, s := range c.topology.Servers() {
		c.start(s.ID)
	}
	c.transfer(1, 10)
	c.wantBalance(1, 10)
	c.running[1].cancel()
	if err := c.waitForExit(1); err != nil {
		t.Fatal(err)
	}
	for i := range five { // change the server's own cluster, and then another cluster
		changed := *c.topology
		changed.Clusters = slices.Clone(changed.Clusters)
		changed.Clusters[i] = five[i]
		c.files = map[shard.ServerID]*shard.Topology{1: &changed}
		c.start(1)
		if err := c.waitForExit(1); !errors.Is(err, ErrOtherServers) || !strings.Contains(err.Error(), "raftbank add-servers prepare") {
			t.Errorf("with five servers in %s: %v", five[i].Shard, err)
		}
	}
	// The server must refuse to start if only its own configuration has added servers. The refused
	// start must not record those servers.
	prepared, err := c.topology.WithAdded([]shard.AddedServer{{Shard: 1, Server: five[0].Servers[3]}, {Shard: 1, Server: five[0].Servers[4]}})
	if err != nil {
		t.Fatal(err)
	}
	c.files[1] = prepared
	c.start(1)
	if err := c.waitForExit(1); !errors.Is(err, ErrOtherServers) {
		t.Errorf("with added servers: %v", err)
	}
	c.files = nil
	c.start(1)
	c.transfer(2, 10)
	c.wantBalance(1, 20)
}

// firstServers returns the servers 1 to n.
func firstServers(n int) (servers []shard.Server) {
	for id := range shard.ServerID(n) {
		servers = append(servers, shard.Server{ID: id + 1})
	}
	return servers
}

func TestForcedClusterKeepsItsListOfServers(t *testing.T) {
	dir, err := datadir.Open(vfs.NewMem(), "data", datadir.Identity{Shard: 1, Server: 1, Incarnation: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	for _, start := range []struct {
		listed    int
		force, ok bool
	}{{3, false, false}, {3, true, true}, {3, false, true}, {5, true, false}, {1, false, false}} {
		n := &node{dir: dir, me: shard.Server{ID: 1}, cluster: &shard.Cluster{Shard: 1, Servers: firstServers(start.listed)}}
		n.o.ForceBootstrap = start.force
		if err := n.checkMembers([]uint64{raftgroup.RaftID(1, 1)}); (err == nil) != start.ok {
			t.Errorf("%+v: %v, want success=%t", start, err, start.ok)
		}
	}
}

func TestListOfServersGrowsOnlyByAddedOnes(t *testing.T) {
	dir, err := datadir.Open(vfs.NewMem(), "data", datadir.Identity{Shard: 1, Server: 1, Incarnation: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	for _, start := range []struct {
		listed, added int
		ok            bool
	}{{3, 0, false}, {3, 2, true}, {1, 0, false}, {5, 2, false}, {5, 4, true}, {3, 2, false}} {
		servers := firstServers(start.listed)
		n := &node{dir: dir, me: servers[0], cluster: &shard.Cluster{Shard: 1, Servers: servers, Added: serverIDs(servers[1 : 1+start.added])}}
		n.o.Topology = &shard.Topology{} // no peer is asked
		if err := n.checkMembers([]uint64{raftgroup.RaftID(1, 1)}); (err == nil) != start.ok {
			t.Errorf("%+v: %v, want success=%t", start, err, start.ok)
		}
	}
}

func TestAddedClusterKeepsTheServersOfItsSplit(t *testing.T) {
	for _, listed := range []int{1, 3, 5} {
		n := &node{me: shard.Server{ID: 1}, cluster: &shard.Cluster{Shard: 2, Servers: firstServers(listed)}}
		if err := n.checkSplit([]shard.Split{{Child: 2, Servers: firstServers(3)}}); (err == nil) != (listed == 3) {
			t.Errorf("%d servers: %v, want success only with 3 servers", listed, err)
		}
	}
}
