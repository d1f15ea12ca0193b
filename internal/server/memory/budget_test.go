package memory

import (
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

func TestFilterLimitFollowsMemory(t *testing.T) {
	for _, c := range []struct {
		name                    string
		memoryMiB, stateMiB     int64
		filterMiB, collectorMiB int64
	}{
		{"a tiny server", 256, 0, 128, 192},
		{"a small server", 1024, 0, 256, 640},
		{"a small server with full accounts", 1024, 512, 128, 768},
		{"a large server", 8192, 0, 3840, 2432},
		{"a large server with many accounts", 8192, 2000, 1840, 4432},
		{"a large server with full accounts", 8192, 4096, 1024, 5248},
		{"holds beyond full accounts", 8192, 5120, 1024, 5248},
		{"unknown memory", 0, 100, 128, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := Budget{ownBytes: c.memoryMiB << 20, limitBytes: c.memoryMiB << 20}
			require.Equal(t, c.filterMiB<<20, b.Limit(uint64(c.stateMiB<<20)))
			require.Equal(t, c.collectorMiB<<20, b.collectorLimit(c.filterMiB<<20))
		})
	}
}

func TestCollectorLimitFollowsTheFilter(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	limitMiB := func() int { return int(debug.SetMemoryLimit(-1) >> 20) }
	t.Setenv("GOMEMLIMIT", "")

	// The collector starts with three quarters.
	b := applyBudget(8<<30, Sharing{Servers: 1})
	require.Equal(t, 6144, limitMiB())

	// It keeps a quarter beside an oversized filter.
	b.SetMapped(7 << 30)
	require.Equal(t, 2048, limitMiB())

	// It gets back what the filter frees.
	b.SetMapped(1128 << 20)
	require.Equal(t, 5144, limitMiB())

	// A server without a memory limit leaves it alone.
	applyBudget(0, Sharing{Servers: 1}).SetMapped(2 << 30)
	require.Equal(t, 5144, limitMiB())

	// So does a server with GOMEMLIMIT.
	t.Setenv("GOMEMLIMIT", "4GiB")
	applyBudget(8<<30, Sharing{Servers: 1}).SetMapped(2 << 30)
	require.Equal(t, 5144, limitMiB())
}

func TestServersOnOneMachineShareItsMemory(t *testing.T) {
	t.Setenv("GOMEMLIMIT", "off")

	// One of nine servers is on another machine.
	topology := shard.DefaultTopology()
	servers := topology.Clusters[0].Servers
	servers[0].Addr = "other.example:9001"
	require.Equal(t, 1, ServersOnHost(topology, servers[0]))
	require.Equal(t, 8, ServersOnHost(topology, servers[1]))

	// Servers without a limit divide the machine's memory.
	machine := applyBudget(0, Sharing{Servers: 1}).ownBytes
	require.Positive(t, machine)
	require.Equal(t, machine/3, applyBudget(0, Sharing{Servers: 3}).ownBytes)

	// A limit is the server's own, unless a supervisor runs all of them under it.
	require.EqualValues(t, 300<<20, applyBudget(300<<20, Sharing{Servers: 3}).ownBytes)
	require.EqualValues(t, 100<<20, applyBudget(300<<20, Sharing{Servers: 3, Supervised: true}).ownBytes)
}
