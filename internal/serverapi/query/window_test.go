package query

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

func TestQueriesOnWhichPaymentsAndBackupsDependHaveNoWindow(t *testing.T) {
	id := ledger.TransferID{1}
	for name, w := range map[string]Window{
		"names":         Accounts.With(AccountsArgs{Names: []string{"ana:eur"}}).Window(),
		"numbers":       Accounts.With(AccountsArgs{Accounts: []shard.Account{1}}).Window(),
		"payment by id": Transfer.With(ByID{ID: id}).Window(),
		"refunds":       Refunds.With(ByID{ID: id}).Window(),
		"hold by id":    Holds.With(HoldsArgs{ID: id}).Window(),
		"chart":         Chart.With(AtTime{}).Window(),
		"decimals":      Decimals.With(DecimalsArgs{}).Window(),
		"events":        Events.With(EventsArgs{}).Window(),
		"rows":          Rows.With(RowsArgs{}).Window(),
	} {
		require.Zero(t, w, name)
	}
}

func TestListsDoNotShareWindows(t *testing.T) {
	seen := map[Window]bool{{}: true}
	for name, w := range map[string]Window{
		"short statement": Statement.With(StatementArgs{Limit: ShortPageLines}).Window(),
		"long statement":  Statement.With(StatementArgs{}).Window(),
		"accounts":        Accounts.With(AccountsArgs{Prefix: "ana:"}).Window(),
		"holds":           Holds.With(HoldsArgs{}).Window(),
		"search":          Search.With(SearchArgs{}).Window(),
		"account search":  AccountSearch.With(AccountSearchArgs{}).Window(),
	} {
		require.False(t, seen[w], name)
		seen[w] = true
	}
}
