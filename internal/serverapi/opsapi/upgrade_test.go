package opsapi

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Servers that are old or unreachable must be dealt with before `upgrade finish` is advised. A
// follower whose level lags behind is no reason to run that command again.
func TestUpgradeAdvisesTheNextStep(t *testing.T) {
	server := func(n int, max, level uint32) ServerStatus {
		return ServerStatus{Server: n, Up: true, Version: []string{"0.1.0", "0.2.0"}[max], MaxLevel: max, Level: level}
	}
	down := func(n int) ServerStatus { return ServerStatus{Server: n} }
	for _, x := range []struct {
		what    string
		servers [4]ServerStatus // two servers per cluster
		want    string          // a substring of the advice, or "" for no advice
	}{
		{"old bank", [4]ServerStatus{server(1, 0, 0), server(2, 0, 0), server(3, 0, 0), down(4)}, ""},
		{"begun", [4]ServerStatus{server(1, 0, 0), server(2, 1, 0), down(3), server(4, 1, 0)}, "on servers 1, 3, one at a time, then"},
		{"one is down", [4]ServerStatus{server(1, 1, 0), server(2, 1, 0), server(3, 1, 0), down(4)}, "on server 4, then"},
		{"all are new", [4]ServerStatus{server(1, 1, 0), server(2, 1, 0), server(3, 1, 0), server(4, 1, 0)}, "raftbank upgrade finish"},
		{"half finished", [4]ServerStatus{server(1, 1, 1), server(2, 1, 1), server(3, 1, 0), server(4, 1, 0)}, "raftbank upgrade finish"},
		{"finished", [4]ServerStatus{server(1, 1, 1), server(2, 1, 0), server(3, 1, 0), server(4, 1, 1)}, ""},
		{"finished, a cluster down", [4]ServerStatus{server(1, 1, 1), server(2, 1, 1), down(3), down(4)}, "no answer from servers 3"},
		{"unfinished, a cluster down", [4]ServerStatus{server(1, 1, 0), server(2, 1, 0), down(3), down(4)}, "start the newer raftbank"},
		{"finished, one down", [4]ServerStatus{server(1, 1, 1), server(2, 1, 1), server(3, 1, 1), down(4)}, ""},
	} {
		s := Status{Shards: []ShardStatus{{Cluster: "C1", Servers: x.servers[:2]}, {Cluster: "C2", Servers: x.servers[2:]}}}
		u := s.Upgrade()
		require.Contains(t, u.Next, x.want, x.what)
		require.Equal(t, x.want == "", u.Next == "", x.what)
	}
}
