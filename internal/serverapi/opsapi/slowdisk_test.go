package opsapi

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSlowDisksAreProblemsButDoNotBlockMaintenance(t *testing.T) {
	servers := []ServerStatus{{Server: 1, Up: true, SlowSyncMs: 205}, {Server: 2, Up: true, StalledSyncMs: 12_000}, {Server: 3, Up: true, StalledReadMs: 2500}}
	s := Status{Shards: []ShardStatus{{Cluster: "C1", Leader: new(1), Servers: servers}}}
	problems, mayStop := s.Health()
	require.True(t, mayStop)
	require.Len(t, problems, 3)
	require.Contains(t, problems[0], "takes 205ms")
	require.Contains(t, problems[1], "stalled for 12s")
	require.Contains(t, problems[2], "server 3 of C1 has stalled for 2.5s")
}
