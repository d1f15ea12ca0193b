package inspect

import (
	"testing"
	"time"

	"raftbank/api"
)

func TestMissingCountersAreReportedAsZero(t *testing.T) {
	counters := map[string]uint64{"reads": 3}
	addZeroCounters(counters)
	addZeroCounters(nil)
	if n, ok := counters["poisons"]; !ok || n != 0 || counters["reads"] != 3 {
		t.Errorf("%v", counters)
	}
}

func TestClusterCapacity(t *testing.T) {
	before := api.ShardStatus{Servers: []api.ServerStatus{{Up: true, Transfers: 10}, {Up: true, Transfers: 100}, {}}}
	now := api.ShardStatus{Shard: 1, Cluster: "C1", Servers: []api.ServerStatus{
		{Up: true, Applied: 5, Accounts: 7, Transfers: 20, DiskBytes: 900}, {Up: true, Applied: 9, Accounts: 8, Transfers: 700, DiskBytes: 800}, {},
	}}
	if got, want := clusterCapacity(now, before, 2*time.Second), (api.ClusterCapacity{Shard: 1, Cluster: "C1", Accounts: 8, TransfersPerSecond: 300, DiskBytes: 900}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	now.Servers[1].Transfers = 3
	if restarted, added := clusterCapacity(now, before, time.Second), clusterCapacity(now, api.ShardStatus{}, time.Second); restarted.TransfersPerSecond+added.TransfersPerSecond != 0 {
		t.Errorf("after a restart %+v, for a new cluster %+v; want no load", restarted, added)
	}
}

func TestStatusPicksTheSplit(t *testing.T) {
	split := func(stage string) *api.SplitStatus { return &api.SplitStatus{Parent: 2, Child: 3, Stage: stage} }
	leader := func(s *api.SplitStatus) api.ServerStatus {
		return api.ServerStatus{Up: true, Role: "leader", Applied: 9, Split: s}
	}
	follower := func(applied uint64, s *api.SplitStatus) api.ServerStatus {
		return api.ServerStatus{Up: true, Role: "follower", Applied: applied, Split: s}
	}
	planned := []api.ServerStatus{leader(split("planned"))}
	for _, c := range []struct {
		name, want string
		clusters   [][]api.ServerStatus
	}{
		{"only the first cluster knows", "planned", [][]api.ServerStatus{planned, {leader(nil)}}},
		{"the parent knows more", "copying", [][]api.ServerStatus{planned, {leader(split("copying"))}}},
		{"a follower lags", "", [][]api.ServerStatus{{leader(nil)}, {follower(5, split("copying")), leader(nil)}}},
		{"the parent has no leader", "handover", [][]api.ServerStatus{planned, {follower(5, split("copying")), follower(6, split("handover"))}}},
		{"the first cluster lags", "", [][]api.ServerStatus{planned, {leader(nil)}, {leader(nil)}}},
		{"a learner lags", "", [][]api.ServerStatus{{leader(nil)}, {leader(nil)}, {follower(5, split("copying"))}}},
	} {
		var s api.Status
		for i, servers := range c.clusters {
			s.Shards = append(s.Shards, api.ShardStatus{Shard: i + 1, Servers: servers})
		}
		if got := splitUnderWay(&s); (got == nil) != (c.want == "") || got != nil && got.Stage != c.want {
			t.Errorf("%s: %+v, want the stage %q", c.name, got, c.want)
		}
	}
}

func TestStatusSaysWhyAServerDoesNotServe(t *testing.T) {
	var s api.ServerStatus
	explainStatus(&s, &api.Error{Cause: api.CauseNotServing, Message: "server 1 is not ready"}, "server 1 is waiting")
	if s.Cause != api.CauseNotServing || s.Note != "server 1 is not ready" || s.Detail != "server 1 is waiting" {
		t.Errorf("a waiting server: %+v", s)
	}
	s = api.ServerStatus{Server: 2, Up: true, Note: "lost data: entry 7"}
	explainStatus(&s, nil, "")
	if s.Cause != "" || s.Detail != "server 2 reports: lost data: entry 7" {
		t.Errorf("a server with the alarm: %+v", s)
	}
}
