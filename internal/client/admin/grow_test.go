package admin

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

func TestLoopbackInABankOnSeveralMachines(t *testing.T) {
	bank := shard.DefaultTopology()
	for _, c := range bank.Clusters {
		for i, s := range c.Servers {
			c.Servers[i].Addr = "m" + s.ID.String() + ".example:9000"
		}
	}
	for addr, refused := range map[string]bool{"127.0.0.2:1": true, "LocalHost:1": true, "[::1]:1": true, "0.0.0.0:1": true, "d.example:1": false} {
		err := checkNewServers(bank, shard.Split{Parent: 1, Child: 4, Servers: []shard.Server{{ID: 10, Addr: addr}}})
		require.Equal(t, refused, err != nil, addr)
		if refused {
			require.ErrorContains(t, err, "cannot reach", addr)
		}
	}
}
