package chart

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

func TestAccountWithoutATypeAtTheCloseTakesItsFirst(t *testing.T) {
	configured := []string{"@old"}
	answer := serverapi.ChartCopy{TimesNs: make([]byte, 4*8)}
	for _, e := range []ledger.ChartEntry{
		{Kind: ledger.ChartLock, Day: 9},
		{Kind: ledger.ChartConfirm},
		{Kind: ledger.ChartType, Account: shard.Exchange + 1, Type: ledger.TypeExpense},
		{Kind: ledger.ChartType, Account: shard.Exchange + 1, Type: ledger.TypeAsset},
	} {
		answer.Entries = e.AppendTo(answer.Entries)
	}
	c, err := Read(1, answer, configured)
	require.NoError(t, err)
	for day, want := range map[ledger.Day]ledger.AccountType{9: ledger.TypeExpense, 10: ledger.TypeAsset} {
		require.Equal(t, want, c.ForReport(&ledger.Span{To: day}, configured).Named("@old").Type, "through day %d", day)
	}
}
