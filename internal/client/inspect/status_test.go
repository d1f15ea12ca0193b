package inspect

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/api"
	"raftbank/internal/serverapi/opsapi"
)

func TestMissingCountersAreReportedAsZero(t *testing.T) {
	counters := map[string]uint64{"reads": 3}
	addZeroCounters(counters)
	addZeroCounters(nil)
	n, ok := counters["poisons"]
	require.True(t, ok)
	require.Zero(t, n)
	require.Equal(t, uint64(3), counters["reads"])
}

func TestClusterCapacity(t *testing.T) {
	before := opsapi.ShardStatus{Servers: []opsapi.ServerStatus{{Up: true, Transfers: 10}, {Up: true, Transfers: 100}, {}}}
	now := opsapi.ShardStatus{Shard: 1, Cluster: "C1", Servers: []opsapi.ServerStatus{
		{Up: true, Applied: 5, Accounts: 7, Transfers: 20, DiskBytes: 900}, {Up: true, Applied: 9, Accounts: 8, Transfers: 700, DiskBytes: 800}, {},
	}}
	got, want := clusterCapacity(now, before, 2*time.Second), (opsapi.ClusterCapacity{Shard: 1, Cluster: "C1", Accounts: 8, TransfersPerSecond: 300, DiskBytes: 900})
	require.Equal(t, want, got)

	// A restarted server and a new cluster show no load.
	now.Servers[1].Transfers = 3
	restarted, added := clusterCapacity(now, before, time.Second), clusterCapacity(now, opsapi.ShardStatus{}, time.Second)
	require.Zero(t, restarted.TransfersPerSecond)
	require.Zero(t, added.TransfersPerSecond)
}

func TestStatusPicksTheSplit(t *testing.T) {
	split := func(stage string) *opsapi.SplitStatus { return &opsapi.SplitStatus{Parent: 2, Child: 3, Stage: stage} }
	leader := func(s *opsapi.SplitStatus) opsapi.ServerStatus {
		return opsapi.ServerStatus{Up: true, Role: "leader", Applied: 9, Split: s}
	}
	follower := func(applied uint64, s *opsapi.SplitStatus) opsapi.ServerStatus {
		return opsapi.ServerStatus{Up: true, Role: "follower", Applied: applied, Split: s}
	}
	planned := []opsapi.ServerStatus{leader(split("planned"))}
	for _, c := range []struct {
		name, want string
		clusters   [][]opsapi.ServerStatus
	}{
		{"only the first cluster knows", "planned", [][]opsapi.ServerStatus{planned, {leader(nil)}}},
		{"the parent knows more", "copying", [][]opsapi.ServerStatus{planned, {leader(split("copying"))}}},
		{"a follower lags", "", [][]opsapi.ServerStatus{{leader(nil)}, {follower(5, split("copying")), leader(nil)}}},
		{"the parent has no leader", "handover", [][]opsapi.ServerStatus{planned, {follower(5, split("copying")), follower(6, split("handover"))}}},
		{"the first cluster lags", "", [][]opsapi.ServerStatus{planned, {leader(nil)}, {leader(nil)}}},
		{"a learner lags", "", [][]opsapi.ServerStatus{{leader(nil)}, {leader(nil)}, {follower(5, split("copying"))}}},
	} {
		var s opsapi.Status
		for i, servers := range c.clusters {
			s.Shards = append(s.Shards, opsapi.ShardStatus{Shard: i + 1, Servers: servers})
		}
		got := splitUnderWay(&s)
		require.Equal(t, c.want == "", got == nil, c.name)
		if got != nil {
			require.Equal(t, c.want, got.Stage, c.name)
		}
	}
}

func TestStatusSaysWhyAServerDoesNotServe(t *testing.T) {
	// A waiting server has a cause, and says what it waits for.
	var s opsapi.ServerStatus
	explainStatus(&s, &api.Error{Cause: api.CauseNotServing, Message: "server 1 is not ready"}, "server 1 is waiting")
	require.Equal(t, api.CauseNotServing, s.Cause)
	require.Equal(t, "server 1 is not ready", s.Note)
	require.Equal(t, "server 1 is waiting", s.Detail)

	// A server with the alarm has only the detail.
	s = opsapi.ServerStatus{Server: 2, Up: true, Note: "lost data: entry 7"}
	explainStatus(&s, nil, "")
	require.Empty(t, s.Cause)
	require.Equal(t, "server 2 reports: lost data: entry 7", s.Detail)
}
