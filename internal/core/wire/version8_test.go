package wire

import (
	"encoding/hex"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// samples8 returns a message for each reason to use version 8.
func samples8() []Message {
	table := txn.Table{KeyID: 7, MAC: [32]byte{8, 31: 9}, Splits: []shard.Split{
		{Parent: 1, Child: 4, Servers: []shard.Server{{ID: 10, Addr: "d.example:9010"}}},
		{Parent: 4, Child: 5, Servers: []shard.Server{{ID: 11, Addr: "e.example:9011"}}},
	}}
	blocks := []txn.Block{{Shard: 4, Placement: 3, Votes: []txn.Vote{{Epoch: 5}}}}
	h := Header{Request: 1, Shard: 2, Placement: 3}
	return []Message{
		&Hello{Role: RolePeer, Server: 10, Token: "d.example:9010"},
		&HelloReply{Server: 1, Shard: 1, Placement: 3, Table: table},
		&TableRequest{Header: h, Table: table},
		&Reply{Request: 1, Status: StatusWrongShard, Table: table},
		&Reply{Request: 1, Status: StatusOK, Blocks: blocks},
		&FinishRequest{Header: h, Blocks: blocks},
		&AuditRequest{Header: h, Step: AuditBarrier, Blocks: blocks},
	}
}

func TestGoldenVersion8(t *testing.T) {
	var got strings.Builder
	for _, m := range samples8() {
		require.EqualValues(t, Version, frameVersion(m), "%+v", m)
		fmt.Fprintf(&got, "%s\n%s", m.kind(), hex.Dump(Append(nil, m)))
	}
	checkGolden(t, "testdata/golden8.txt", &got)
}

// A Hello has one layout in both versions, so a server can read that of a client which it refuses.
func TestHelloKeepsItsLayout(t *testing.T) {
	h := sample(TypeHello).(*Hello)
	old := Append(nil, h)
	h.Legacy = false
	now := Append(nil, h)
	require.Equal(t, byte(8), now[prefixBytes])
	require.Equal(t, byte(7), old[prefixBytes])
	require.Equal(t, old[prefixBytes+1:], now[prefixBytes+1:])
}
