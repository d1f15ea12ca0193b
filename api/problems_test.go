package api

import (
	"strings"
	"testing"
)

func TestHealthNamesTheServerOfEachProblem(t *testing.T) {
	for _, test := range []struct {
		server  ServerStatus
		want    string
		mayStop bool
	}{
		{ServerStatus{Up: true, Note: "has no contact with a leader", Detail: "server 3 has no contact with a leader"}, "server 3 has no contact with a leader", false},
		{ServerStatus{Up: true, Note: "has no contact with a leader"}, "server 3 of C1: has no contact with a leader", false},
		{ServerStatus{Note: "server 3 is not ready"}, "server 3 is not ready", false},
		{ServerStatus{Note: "server 31 has refused"}, "server 3 of C1: server 31 has refused", false},
		{ServerStatus{}, "server 3 of C1 does not answer", false},
		{ServerStatus{Up: true, ConfigError: "bank.toml:1: bad"}, "server 3 of C1 would not start again until its configuration file is corrected: bank.toml:1: bad", false},
		{ServerStatus{Up: true, PossibleLossSinceNs: 61.5e9}, "server 3 reports that payments which C1 has acknowledged since 1970-01-01T00:01:01Z may be lost", true},
	} {
		test.server.Server = 3
		servers := []ServerStatus{{Server: 1, Up: true}, {Server: 2, Up: true}, test.server}
		s := Status{Shards: []ShardStatus{{Cluster: "C1", Leader: new(1), Servers: servers}}}
		problems, mayStop := s.Health()
		if len(problems) != 1 || !strings.HasPrefix(problems[0], test.want) || mayStop != test.mayStop {
			t.Errorf("got %q and %t, want %q and %t", problems, mayStop, test.want, test.mayStop)
		}
	}
}

func TestLossWarningHasTheEarliestTime(t *testing.T) {
	servers := []ServerStatus{{Server: 1, PossibleLossSinceNs: 9e9}, {Server: 2, PossibleLossSinceNs: 5e9}, {Server: 3}}
	s := Status{Shards: []ShardStatus{{Cluster: "C1", Servers: servers}}}
	if got := s.LossWarnings(); len(got) != 1 || !strings.Contains(got[0], "00:00:05Z") {
		t.Errorf("got %q", got)
	}
}
