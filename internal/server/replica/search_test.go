package replica

import (
	"encoding/json"
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// oldestVoteIndex is a search index that returns the oldest prepared vote for every search, and has
// no totals.
type oldestVoteIndex struct{}

func (oldestVoteIndex) Search(a *ledger.Archive, _ *serverapi.SearchQuery, _ []uint64, oldestPrepared uint64) view.Matches {
	var m view.Match
	a.Read(oldestPrepared, &m.Row)
	m.Operation = a.OperationOf(&m.Row)
	return view.Matches{Found: []view.Match{m}}
}

func (oldestVoteIndex) Totals(*ledger.Archive, *serverapi.TotalsQuery) *serverapi.PaymentTotals {
	return &serverapi.PaymentTotals{}
}

func (oldestVoteIndex) Linked(_ []ledger.Target, from, _ uint64) ([]uint64, uint64) { return nil, from }

func (oldestVoteIndex) MetadataFilter(*serverapi.AccountSearch) func([]byte) bool {
	return nil
}

func askTotals(b *bank, q serverapi.TotalsQuery) serverapi.PaymentTotals {
	b.t.Helper()
	return askIndex(b, query.PaymentTotals.With(query.TotalsArgs{Query: query.Encode(q)}))
}

// askIndex sends a query for the search index to the leader of the first shard.
func askIndex[T any](b *bank, request query.Request[T]) (answer T) {
	b.t.Helper()
	r := b.replicas[b.leader(1)]
	r.options.Search = oldestVoteIndex{}
	n := b.call(b.leader(1), request.Message(wire.Header{}, true))
	b.settle()
	b.tick(settleAllTicks + giveUpEveryTicks)
	for j := r.NextWorker(); j != nil; j = r.NextWorker() {
		j.Run()
		r.WorkerDone(j)
	}
	b.tick(1)
	require.NoError(b.t, json.Unmarshal(b.onlyReply(n).Body, &answer), "%+v", b.onlyReply(n))
	return answer
}

// A transfer is acknowledged once all votes exist, so it must not be left out silently while the
// shard cannot finish it.
func TestSearchesAndTotalsDoNotHideAnUnfinishedTransfer(t *testing.T) {
	b := newBank(t).boot()
	b.dropInquiries()
	b.prepare(1, transfer{id: 1, from: 3, to: 1003, amount: 1}.record())
	s := b.replicas[b.leader(1)].state
	voteNs := s.Rows(s.OldestVoteRow(), 1)[0].TimeNs

	// A search finds the transfer even in a period that begins after its vote.
	page := askIndex(b, query.Search.With(query.SearchArgs{Query: query.Encode(serverapi.SearchQuery{FromNs: voteNs + 1})}))
	require.Len(t, page.Hits, 1)

	// Totals are marked as behind if the transfer could belong to them.
	for _, c := range []struct {
		query  serverapi.TotalsQuery
		behind bool
	}{
		{serverapi.TotalsQuery{Bounds: []int64{0, math.MaxInt64}}, true},
		{serverapi.TotalsQuery{Bounds: []int64{0, math.MaxInt64}, Accounts: []uint64{3}}, true},
		{serverapi.TotalsQuery{Bounds: []int64{0, math.MaxInt64}, Accounts: []uint64{4}}, false},
		{serverapi.TotalsQuery{Bounds: []int64{0, voteNs}}, false},
	} {
		require.Equal(t, c.behind, askTotals(b, c.query).Behind, "%+v", c.query)
	}
}

// A busy cluster always has many prepared transfers. That must not make its totals fail.
func TestTotalsSettleManyTransfersInRounds(t *testing.T) {
	b := newBank(t).boot()
	prepare := &wire.PrepareRequest{}
	for i := range maxSettledAtOnce + 10 {
		x := ledger.Transfer{ID: ledger.TransferID{1, byte(i), byte(i >> 8)}, Debit: shard.Account(1 + i/5), Credit: 1003, Amount: ledger.Units(1)}
		prepare.Records = append(prepare.Records, x.Record())
		prepare.Digests = append(prepare.Digests, ledger.DigestOf(x.Record()))
	}
	for _, s := range []shard.ID{1, 2} {
		b.ask(b.leader(s), new(*prepare))
		require.Greater(t, b.replicas[b.leader(s)].state.PreparedCount(), maxSettledAtOnce)
	}

	totals := askTotals(b, serverapi.TotalsQuery{Bounds: []int64{0, math.MaxInt64}})
	require.False(t, totals.Behind)
}
