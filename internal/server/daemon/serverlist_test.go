package daemon

import (
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/storage/datadir"
	"raftbank/lab/fixtures/skip"
)

func TestServerWithAnotherListOfServersDoesNotStart(t *testing.T) {
	skip.Slow(t)
	t.Parallel()
	c := newBank(t, bankSize{clusters: 2, replicas: 5})

	// The bank is founded with three servers in C1, and one in C2.
	five := slices.Clone(c.topology.Clusters)
	c.topology.Clusters[0].Servers = five[0].Servers[:3]
	c.topology.Clusters[1].Servers = five[1].Servers[:1]
	for _, s := range c.topology.Servers() {
		c.start(s.ID)
	}
	c.transfer(payment{id: 1, amount: 10})
	c.wantBalance(1, 10)
	c.running[1].cancel()
	require.NoError(t, c.waitForExit(1))

	// Server 1 does not start if its configuration lists five.
	for i := range five { // change the server's own cluster, and then another cluster
		changed := *c.topology
		changed.Clusters = slices.Clone(changed.Clusters)
		changed.Clusters[i] = five[i]
		c.files = map[shard.ServerID]*shard.Topology{1: &changed}
		c.start(1)
		err := c.waitForExit(1)
		require.ErrorIs(t, err, ErrOtherServers, "with five servers in %s", five[i].Shard)
		require.ErrorContains(t, err, "raftbank add-servers prepare", "with five servers in %s", five[i].Shard)
	}

	// The server must refuse to start if only its own configuration has added servers. The refused
	// start must not record those servers.
	prepared, err := c.topology.WithAdded([]shard.AddedServer{{Shard: 1, Server: five[0].Servers[3]}, {Shard: 1, Server: five[0].Servers[4]}})
	require.NoError(t, err)
	c.files[1] = prepared
	c.start(1)
	require.ErrorIs(t, c.waitForExit(1), ErrOtherServers, "with added servers")

	// It starts again with the original list.
	c.files = nil
	c.start(1)
	c.transfer(payment{id: 2, amount: 10})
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
	require.NoError(t, err)
	defer dir.Close()
	for _, start := range []struct {
		listed    int
		force, ok bool
	}{
		{listed: 3, force: false, ok: false},
		{listed: 3, force: true, ok: true}, // this start records the list
		{listed: 3, force: false, ok: true},
		{listed: 5, force: true, ok: false},
		{listed: 1, force: false, ok: false},
	} {
		n := &node{dir: dir, me: shard.Server{ID: 1}, cluster: &shard.Cluster{Shard: 1, Servers: firstServers(start.listed)}}
		n.o.ForceBootstrap = start.force
		err := n.checkMembers([]uint64{raftgroup.RaftID(1, 1)})
		require.Equal(t, start.ok, err == nil, "%+v: %v", start, err)
	}
}

func TestListOfServersGrowsOnlyByAddedOnes(t *testing.T) {
	dir, err := datadir.Open(vfs.NewMem(), "data", datadir.Identity{Shard: 1, Server: 1, Incarnation: 1})
	require.NoError(t, err)
	defer dir.Close()
	for _, start := range []struct {
		listed, added int
		ok            bool
	}{
		{listed: 3, added: 0, ok: false},
		{listed: 3, added: 2, ok: true},
		{listed: 1, added: 0, ok: false},
		{listed: 5, added: 2, ok: false},
		{listed: 5, added: 4, ok: true},
		{listed: 3, added: 2, ok: false},
	} {
		servers := firstServers(start.listed)
		n := &node{dir: dir, me: servers[0], cluster: &shard.Cluster{Shard: 1, Servers: servers, Added: serverIDs(servers[1 : 1+start.added])}}
		n.o.Topology = &shard.Topology{} // no peer is asked
		err := n.checkMembers([]uint64{raftgroup.RaftID(1, 1)})
		require.Equal(t, start.ok, err == nil, "%+v: %v", start, err)
	}
}

func TestAddedClusterKeepsTheServersOfItsSplit(t *testing.T) {
	for _, listed := range []int{1, 3, 5} {
		n := &node{me: shard.Server{ID: 1}, cluster: &shard.Cluster{Shard: 2, Servers: firstServers(listed)}}
		err := n.checkSplit([]shard.Split{{Child: 2, Servers: firstServers(3)}})
		require.Equal(t, listed == 3, err == nil, "%d servers: %v", listed, err)
	}
}
