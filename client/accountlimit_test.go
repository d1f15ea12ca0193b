package client

import (
	"strings"
	"testing"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

func TestAFullClusterNamesItsAccountLimit(t *testing.T) {
	c := new(shared).at(&conn.View{Topology: shard.DefaultTopology(), Routes: shard.DefaultTopology().Map()})
	err := c.openError(t.Context(), &wire.Result{Code: ledger.ResultNoEffect, Reason: ledger.ReasonFull}, &Opening{Name: "alice"})
	if err == nil || !strings.Contains(err.Error(), "the limit of 67108864 accounts") {
		t.Errorf("opening an account in a full cluster: %v", err)
	}
}
