package session

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// The only connected server gets the request and stalls. The engine must dial the others, even
// though it has nothing left to send.
func TestOtherServersAreDialledWhileTheConnectedOneIsSilent(t *testing.T) {
	e := New(Options{Topology: smallBank()})
	e.Transfer(ledger.Operation{record(nameID("a"), 1, 2, 3)}, Generated)
	first := smallBank().Clusters[0].Servers
	e.Flush()
	e.ConnUp(first[0].ID)
	for _, s := range first[1:] {
		e.ConnDown(s.ID, "connection refused")
	}
	require.Len(t, e.Flush().Sends, 1)

	// During a second of silence, the other servers are dialled again.
	dialled := map[shard.ServerID]bool{}
	for range 100 {
		e.Tick()
		for _, id := range e.Flush().Connects {
			dialled[id] = true
		}
	}
	for _, s := range first[1:] {
		require.True(t, dialled[s.ID], "server %s was not dialled in a second of silence", s.ID)
	}
}
