package eventloop

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
	"raftbank/internal/storage/store"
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

func foundingQuery() wire.Message {
	return query.Finality.With(query.AtTime{}).Message(wire.Header{}, false)
}

// finality decodes the last reply.
func (s *site) finality() (f serverapi.Finality) {
	s.t.Helper()
	require.Equal(s.t, wire.StatusOK, s.reply.Status, s.reply.Text)
	require.NoError(s.t, json.Unmarshal(s.reply.Body, &f))
	return f
}

func TestFoundingAndSplitTimesNeedNoDisk(t *testing.T) {
	s := &agedSite{site: newSite(t, siteOptions{seed: 1, servers: 1, watched: true})}
	s.nodes[1].aheadNs = 1e6 // the split is later than the founding
	s.begin(childOptions{parent: 1, servers: 1})
	s.finish()
	s.pay(400)
	n := s.leader(2)
	origin, _ := n.state().Origin()
	require.Greater(t, n.server.Store().Last().Rows, origin.Row+2*store.BlockRows)
	foundedNs := n.state().Rows(0, 1)[0].TimeNs
	splitNs := n.state().Rows(origin.Row, 1)[0].TimeNs
	require.NotZero(t, foundedNs)
	require.Greater(t, splitNs, foundedNs)

	// The server knows the times when it has applied their entries, and when it has loaded a checkpoint.
	for range 2 {
		n.state().Rows(origin.Row+store.BlockRows, 1) // evicts the cache's only block
		n.reads = diskReads{}
		s.ask(n, foundingQuery())
		require.Equal(t, foundedNs, s.finality().FoundedNs)
		require.Equal(t, splitNs, s.finality().SplitNs)
		s.ask(n, query.Chart.With(query.AtTime{}).Message(wire.Header{}, false))
		require.Equal(t, foundedNs, s.finality().FoundedNs)
		require.Zero(t, n.reads)

		s.kill(n.id)
		s.start(n.id)
		s.until("it leads again", func() bool { return s.leader(2) != nil })
		s.tick(5)
	}
}

func TestDamagedFirstRowDoesNotDelayNewConnections(t *testing.T) {
	s := newAgedSite(t, agedOptions{servers: 1})
	n := s.nodes[1]
	foundedNs := n.state().FoundedNs()
	s.damageRow(1, 0)
	s.restartAll()
	s.wantReply(s.ask(n, allRows()), wire.StatusBusy, "")
	s.ask(n, foundingQuery())
	require.Zero(t, s.finality().FoundedNs)

	// Reports must not take 0 for the time.
	s.wantReply(s.ask(n, strong(query.Chart, query.AtTime{})), wire.StatusBusy, "damaged")

	// Once the row is intact, a slow read delays the answer, and does not make it 0.
	s.damageRow(1, 0) // the bit flips back
	s.holdJobs = true
	s.answers = nil
	s.ask(n, foundingQuery())
	s.tick(100)
	require.Empty(t, s.answers)
	cold := &coldSite{agedSite: s, lead: n}
	cold.runHeld()
	cold.finishHeld()
	require.Equal(t, foundedNs, s.finality().FoundedNs)

	// Later connections need no job.
	s.holdJobs = true
	s.ask(n, foundingQuery())
	require.Equal(t, foundedNs, s.finality().FoundedNs)
}
