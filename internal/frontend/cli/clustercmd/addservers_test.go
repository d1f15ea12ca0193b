package clustercmd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/serverapi/opsapi"
)

// runningCluster returns the status of one cluster whose servers all answer.
func runningCluster(servers int, pending ...int) opsapi.Status {
	c := opsapi.ShardStatus{Cluster: "C1", Leader: new(1)}
	for n := 1; n <= servers; n++ {
		c.Servers = append(c.Servers, opsapi.ServerStatus{
			Server: n, Addr: fmt.Sprintf("m%d:1", n), Up: true, Role: "follower", Leader: c.Leader, Applied: 9, Pending: pending,
			Level: ledger.Level, MaxLevel: ledger.Level, DecimalsRecorded: true,
		})
	}
	c.Servers[0].Role = "leader"
	return opsapi.Status{Shards: []opsapi.ShardStatus{c}}
}

func TestOnlyVotersCountAsSpare(t *testing.T) {
	for _, c := range []struct {
		servers       int
		pending, down []int
		want          bool
	}{{3, []int{2, 3}, nil, false}, {3, []int{3}, nil, false}, {5, []int{4, 5}, []int{4, 5}, true}, {5, []int{4, 5}, []int{3}, false}, {5, []int{5}, nil, true}} {
		v := runningCluster(c.servers, c.pending...)
		for _, n := range c.down {
			v.Shards[0].Servers[n-1].Up = false
		}

		// The verdict and its text agree, and the advice is to finish the addition.
		problems, mayStop := v.Health()
		require.Equal(t, c.want, mayStop, "%+v", c)
		require.Equal(t, c.want, strings.HasSuffix(spareText(v), "yes"), "%+v", c)
		require.Contains(t, fmt.Sprint(problems), "add-servers finish", "%+v", c)
	}
}

func TestBanksThatMayNotAddServers(t *testing.T) {
	for want, change := range map[string]func(*opsapi.ServerStatus){
		"<nil>":              func(*opsapi.ServerStatus) {},
		"is upgraded":        func(s *opsapi.ServerStatus) { s.Level = ledger.LevelControls - 1 },
		"without an answer":  func(s *opsapi.ServerStatus) { s.Up = false },
		"add-servers finish": func(s *opsapi.ServerStatus) { s.Pending = []int{2} },
		"damaged":            func(s *opsapi.ServerStatus) { s.Storage = &opsapi.StorageStatus{RestartUnsafe: true} },
	} {
		v := runningCluster(1)
		change(&v.Shards[0].Servers[0])
		if err := mayAddServers(&v, deploy.LocalBank(1)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
