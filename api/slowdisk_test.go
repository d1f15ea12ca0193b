package api

import (
	"strings"
	"testing"
)

func TestSlowDisksAreProblemsButDoNotBlockMaintenance(t *testing.T) {
	servers := []ServerStatus{{Server: 1, Up: true, SlowSyncMs: 205}, {Server: 2, Up: true, StalledSyncMs: 12_000}, {Server: 3, Up: true}}
	s := Status{Shards: []ShardStatus{{Cluster: "C1", Leader: new(1), Servers: servers}}}
	problems, mayStop := s.Health()
	if !mayStop || len(problems) != 2 || !strings.Contains(problems[0], "takes 205ms") || !strings.Contains(problems[1], "stalled for 12s") {
		t.Errorf("may stop: %t, problems: %q", mayStop, problems)
	}
}
