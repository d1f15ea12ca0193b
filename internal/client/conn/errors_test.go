package conn

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// TestSilentRemoteCluster checks that an operator is not told to start another bank.
func TestSilentRemoteCluster(t *testing.T) {
	cluster := &shard.Cluster{Shard: 2, Servers: []shard.Server{{ID: 4, Addr: "a.example:9004"}}}
	const want = "check that server 4 runs and that this machine can reach a.example:9004"
	require.Equal(t, want, silentCluster(cluster, "", "").Hint)
}
