package client

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

func TestAFullClusterNamesItsAccountLimit(t *testing.T) {
	c := new(shared).at(&conn.View{Topology: shard.DefaultTopology(), Routes: shard.DefaultTopology().Map()})
	err := c.openError(t.Context(), &wire.Result{Code: ledger.ResultNoEffect, Reason: ledger.ReasonFull}, &Opening{Name: "alice"})
	require.ErrorContains(t, err, "the limit of 67108864 accounts", "opening an account in a full cluster")
}
