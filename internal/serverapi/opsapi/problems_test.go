package opsapi

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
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
		// The third server of an otherwise healthy cluster has the status under test.
		test.server.Server = 3
		servers := []ServerStatus{{Server: 1, Up: true}, {Server: 2, Up: true}, test.server}
		s := Status{Shards: []ShardStatus{{Cluster: "C1", Leader: new(1), Servers: servers}}}
		problems, mayStop := s.Health()
		require.Len(t, problems, 1, test.want)
		require.True(t, strings.HasPrefix(problems[0], test.want), problems[0])
		require.Equal(t, test.mayStop, mayStop, test.want)
	}
}

func TestLossWarningHasTheEarliestTime(t *testing.T) {
	servers := []ServerStatus{{Server: 1, PossibleLossSinceNs: 9e9}, {Server: 2, PossibleLossSinceNs: 5e9}, {Server: 3}}
	s := Status{Shards: []ShardStatus{{Cluster: "C1", Servers: servers}}}
	got := s.LossWarnings()
	require.Len(t, got, 1)
	require.Contains(t, got[0], "00:00:05Z")
}
