package conn

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

func TestSeekerPrefersServersThatAreNotDown(t *testing.T) {
	known := &shard.Topology{Clusters: []shard.Cluster{
		{Shard: 1, Servers: []shard.Server{{ID: 1}}},
		{Shard: 2, Servers: []shard.Server{{ID: 2}}},
		{Shard: 3, Servers: []shard.Server{{ID: 3}}},
	}}

	// The only server that is up is the only candidate.
	s := seeker{down: map[shard.ServerID]bool{1: true, 2: true}}
	require.Equal(t, []shard.Server{{ID: 3}}, s.candidates(known, 1))

	// If all are down, those of the other clusters are tried anyway.
	s.down[3] = true
	require.Equal(t, []shard.Server{{ID: 2}, {ID: 3}}, s.candidates(known, 1))
}
