package replica

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// The work of a ranking in one turn does not grow with the bank: a request examines one slice of
// the accounts, and a turn answers one request.
func TestARankingTakesOneSlicePerTurn(t *testing.T) {
	b := newBank(t).boot()
	leader := b.leader(1)
	for changes := range slices.Chunk(openings(b.replicas[leader], ledger.MaxAccountsScanned+1), 1000) {
		b.ask(leader, &wire.ChangeRequest{Changes: changes})
	}
	b.tick(6)
	after := func(cursor string) *wire.QueryRequest {
		list := query.AccountList{Currency: shard.CurrencyOf("EUR"), Cursor: cursor, Limit: 100}
		return query.Ranking.With(query.RankingArgs{Query: "{}", AccountList: list}).Message(wire.Header{}, false)
	}

	// The first slice fills its page. The second has the one account that is left.
	var first, second serverapi.Accounts
	require.NoError(t, json.Unmarshal(b.ask(leader, after("")).Body, &first))
	require.NoError(t, json.Unmarshal(b.ask(leader, after(first.Next)).Body, &second))
	require.Len(t, first.Accounts, 100)
	require.Len(t, second.Accounts, 1)
	require.Empty(t, second.Next)

	// Five requests take five turns.
	a := newAsker(b, leader)
	a.ask(2, 5, after(""))
	for turn := 1; turn <= 5; turn++ {
		a.turn()
		require.Equal(t, turn, a.ok[2])
	}
}
