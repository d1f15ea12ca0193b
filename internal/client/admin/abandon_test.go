package admin

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/serverapi/opsapi"
)

func TestPlanAbandon(t *testing.T) {
	up := func(n int, awaited ...int) opsapi.ServerStatus {
		return opsapi.ServerStatus{Server: n, Up: true, AwaitedServers: awaited}
	}
	status := opsapi.Status{Shards: []opsapi.ShardStatus{
		{Cluster: "C1", Servers: []opsapi.ServerStatus{{Server: 1}, up(2, 1), up(3)}},
		{Cluster: "C2", Servers: []opsapi.ServerStatus{{Server: 4}, {Server: 5}, up(6, 4, 5), up(7, 4, 5), up(8)}},
		{Cluster: "C3", Servers: []opsapi.ServerStatus{{Server: 9}, up(10), up(11)}, Leader: new(10)},
		{Cluster: "C4", Servers: []opsapi.ServerStatus{{Server: 12}, {Server: 13}, up(14)}},
	}}
	for want, servers := range map[string][]int{
		"[{C1 [1] [3 2]}]":                    {1, 1},
		"[{C1 [1] [3 2]} {C2 [4 5] [8 6 7]}]": {5, 1, 4},
		"[] name the servers":                 nil,
		"raftbank abandon 4 5":                {1, 4},
		"[] server 2 is running":              {2},
		"raftbank replace 9":                  {9},
		"would not help C4":                   {12, 13},
		"has no server 99":                    {1, 99},
	} {
		require.Contains(t, fmt.Sprint(planAbandon(status, servers)), want, "%v", servers)
	}
}
