package shard

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDirectory(t *testing.T) {
	// The directory sorts the clusters, and keeps its own copy of them.
	topology := DefaultTopology()
	slices.Reverse(topology.Clusters)
	d := topology.Directory()
	topology.Clusters[1].Servers[1].Addr = "changed later"
	require.Equal(t, []ID{1, 2, 3}, d.Shards())

	// Server 5 belongs to C2.
	id, ok := d.ShardOf(5)
	require.Equal(t, ID(2), id)
	require.True(t, ok)
	require.Equal(t, "127.0.0.1:9005", d.Addr(5))
	require.Equal(t, ServerID(4), d.Servers(2)[0].ID)

	// Server 10 and C4 do not exist.
	_, ok = d.ShardOf(10)
	require.False(t, ok)
	require.Empty(t, d.Addr(10))
	require.Nil(t, d.Servers(4))
}
