package eventloop

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

func TestEmptyServersFoundNoBankIfOneMayNot(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 3})
	for _, forbidden := range []shard.ServerID{3, 1} {
		// All servers restart empty. Those up to this id may not found a bank, even with force.
		for _, id := range s.servers(1) {
			s.empty(id)
			s.nodes[id].force = id <= forbidden
		}
		for _, id := range s.servers(1) {
			s.noFounding = id <= forbidden
			s.start(id)
		}
		s.tick(100)
		for _, id := range s.servers(1) {
			s.wantStatusText(id, "may not found a new bank")
		}
	}
}

func TestServersThatMayNotFoundStillJoin(t *testing.T) {
	s := newSite(t, siteOptions{seed: 1, servers: 3})
	s.noFounding = true
	s.replace(2)
	s.begin(childOptions{parent: 1, servers: 3})
	s.finish()
	s.replace(5)
	s.checkBank()
	parent, child := s.leader(1).state().Rows(0, 1)[0], s.leader(2).state().Rows(0, 1)[0]
	require.Equal(t, child.TimeNs, parent.TimeNs, "clients would take the new cluster for another bank")
}

func TestDamagedFirstRowDoesNotDelayNewConnections(t *testing.T) {
	s := newAgedSite(t, agedOptions{servers: 1})
	s.damageRow(1, 0)
	s.restartAll()
	s.wantReply(s.ask(s.nodes[1], allRows()), wire.StatusBusy, "")
	s.wantReply(s.ask(s.nodes[1], &wire.QueryRequest{Kind: query.Finality.Number, Text: "0"}), wire.StatusOK, "")
}
