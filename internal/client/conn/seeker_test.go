package conn

import (
	"slices"
	"testing"

	"raftbank/internal/core/shard"
)

func TestSeekerPrefersServersThatAreNotDown(t *testing.T) {
	known := &shard.Topology{Clusters: []shard.Cluster{
		{Shard: 1, Servers: []shard.Server{{ID: 1}}},
		{Shard: 2, Servers: []shard.Server{{ID: 2}}},
		{Shard: 3, Servers: []shard.Server{{ID: 3}}},
	}}
	s := seeker{down: map[shard.ServerID]bool{1: true, 2: true}}
	if got := s.candidates(known, 1); !slices.Equal(got, []shard.Server{{ID: 3}}) {
		t.Errorf("with servers 1 and 2 down, the candidates are %v", got)
	}
	s.down[3] = true
	if got := s.candidates(known, 1); !slices.Equal(got, []shard.Server{{ID: 2}, {ID: 3}}) {
		t.Errorf("with all servers down, the candidates are %v", got)
	}
}
