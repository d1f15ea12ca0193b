package client

import "testing"

func TestStatusPicksTheSplit(t *testing.T) {
	split := func(stage string) *SplitStatus { return &SplitStatus{Parent: 2, Child: 3, Stage: stage} }
	leader := func(s *SplitStatus) ServerStatus { return ServerStatus{Up: true, Role: "leader", Applied: 9, Split: s} }
	follower := func(applied uint64, s *SplitStatus) ServerStatus {
		return ServerStatus{Up: true, Role: "follower", Applied: applied, Split: s}
	}
	planned := []ServerStatus{leader(split("planned"))}
	for _, c := range []struct {
		name, want string
		clusters   [][]ServerStatus
	}{
		{"only the first cluster knows", "planned", [][]ServerStatus{planned, {leader(nil)}}},
		{"the parent knows more", "copying", [][]ServerStatus{planned, {leader(split("copying"))}}},
		{"a follower lags", "", [][]ServerStatus{{leader(nil)}, {follower(5, split("copying")), leader(nil)}}},
		{"the parent has no leader", "handover", [][]ServerStatus{planned, {follower(5, split("copying")), follower(6, split("handover"))}}},
		{"the first cluster lags", "", [][]ServerStatus{planned, {leader(nil)}, {leader(nil)}}},
		{"a learner lags", "", [][]ServerStatus{{leader(nil)}, {leader(nil)}, {follower(5, split("copying"))}}},
	} {
		var s Status
		for i, servers := range c.clusters {
			s.Shards = append(s.Shards, ShardStatus{Shard: i + 1, Servers: servers})
		}
		if got := splitUnderWay(&s); (got == nil) != (c.want == "") || got != nil && got.Stage != c.want {
			t.Errorf("%s: %+v, want the stage %q", c.name, got, c.want)
		}
	}
}
