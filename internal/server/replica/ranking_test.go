package replica

import (
	"encoding/json"
	"slices"
	"testing"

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
	var first, second serverapi.Accounts
	if err := json.Unmarshal(b.ask(leader, after("")).Body, &first); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(b.ask(leader, after(first.Next)).Body, &second); err != nil {
		t.Fatal(err)
	}
	if len(first.Accounts) != 100 || len(second.Accounts) != 1 || second.Next != "" {
		t.Errorf("the slices have %d and %d accounts and end at %q, want 100, the one that is left, and the end",
			len(first.Accounts), len(second.Accounts), second.Next)
	}

	a := newAsker(b, leader)
	a.ask(2, 5, after(""))
	for turn := 1; turn <= 5; turn++ {
		a.turn()
		if a.ok[2] != turn {
			t.Fatalf("%d slices after %d turns", a.ok[2], turn)
		}
	}
}
