package session

import (
	"testing"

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
	if out := e.Flush(); len(out.Sends) != 1 {
		t.Fatalf("%d sends to the server that is connected, want 1", len(out.Sends))
	}
	dialled := map[shard.ServerID]bool{}
	for range 100 {
		e.Tick()
		for _, id := range e.Flush().Connects {
			dialled[id] = true
		}
	}
	for _, s := range first[1:] {
		if !dialled[s.ID] {
			t.Errorf("server %s was not dialled in a second of silence", s.ID)
		}
	}
}
