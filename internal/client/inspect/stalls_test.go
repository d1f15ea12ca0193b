package inspect

import (
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/api"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/opsapi"
)

func TestOnlyLinksBetweenRunningServersAreBroken(t *testing.T) {
	const cut = "server 1 (leader of C1) cannot reach server 4 (C2) at b:9004: no response"
	running := opsapi.ServerStatus{Up: true, UptimeMs: 60_000, Addr: "b:9004"}
	for _, x := range []struct {
		name                string
		downMs, connectedMs int64
		peer                opsapi.ServerStatus
		want                string
	}{
		{"cut off", 3000, 0, running, cut},
		{"a brief interruption", 2999, 0, running, ""},
		{"down", 60_000, 0, opsapi.ServerStatus{Cause: api.CauseUnreachable}, ""},
		{"just restarted", 60_000, 0, opsapi.ServerStatus{Up: true, UptimeMs: 900}, ""},
		{"still starting", 60_000, 900, opsapi.ServerStatus{Cause: api.CauseNotServing}, ""},
		{"moved", 60_000, 3000, opsapi.ServerStatus{Cause: api.CauseNotServing, Addr: "g:9004"}, cut + ". Server 4 answers at g:9004"},
		{"moved, and in no configuration", 60_000, 3000, opsapi.ServerStatus{Cause: api.CauseUnreachable}, cut + ". Server 4 is running, and connects from 192.0.2.7"},
	} {
		// The leader of C1 reports that it cannot reach the peer.
		link := opsapi.BrokenLink{Server: 1, Peer: 4, Addr: "b:9004", Cause: "no response", DownMs: x.downMs, PeerConnectedMs: x.connectedMs}
		if x.connectedMs > 0 {
			link.PeerHost = "192.0.2.7"
		}
		x.peer.Server = 4
		leader := opsapi.ServerStatus{Server: 1, Up: true, Unreached: []opsapi.BrokenLink{link}}
		s := opsapi.Status{Shards: []opsapi.ShardStatus{
			{Cluster: "C1", Leader: &leader.Server, Servers: []opsapi.ServerStatus{leader}}, {Cluster: "C2", Servers: []opsapi.ServerStatus{x.peer}},
		}}
		s.BrokenLinks = brokenLinks(&s)
		problems, _ := s.Health()
		if x.want == "" {
			require.Empty(t, s.BrokenLinks, x.name)
		} else {
			require.Contains(t, problems, x.want, x.name)
		}
	}
}

func TestLongInDoubtNamesTheOldestTransfersOnce(t *testing.T) {
	list := func(agesMs ...int64) (l serverapi.ServerInDoubt) {
		for i, age := range agesMs {
			l.Transfers = append(l.Transfers, opsapi.InDoubtTransfer{ID: strconv.Itoa(i), AgeMs: age, Participants: []int{1, 2}})
		}
		return l
	}
	s := opsapi.Status{LongInDoubt: oldestTransfers([]serverapi.ServerInDoubt{list(11_000, 10_000, 9_999), list(65_400)})}
	want := []string{"transfer 0 between C1 and C2 has been in doubt for 1m5s", "transfer 1 between C1 and C2 has been in doubt for 10s"}
	require.Equal(t, want, s.Stalls())

	// At most five transfers are named.
	require.Len(t, oldestTransfers([]serverapi.ServerInDoubt{list(slices.Repeat([]int64{20_000}, 9)...)}), 5)
}
