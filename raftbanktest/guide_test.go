package raftbanktest_test

import (
	"context"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/raftbanktest"
)

// functionsIn returns the Go functions in a file, except main.
func functionsIn(t *testing.T, path string) []string {
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	all := regexp.MustCompile(`(?ms)^func .*?^}$`).FindAllString(string(text), -1)
	return slices.DeleteFunc(all, func(f string) bool { return strings.HasPrefix(f, "func main(") })
}

// TestGoGuide runs the functions of docs/guide/go.md. TestGuide in cmd/raftbank runs its program.
func TestGoGuide(t *testing.T) {
	require.Equal(t, functionsIn(t, "guidesamples_test.go"), functionsIn(t, "../docs/guide/go.md"))

	bank, _ := raftbanktest.New(t)
	ctx := t.Context()
	accounts, err := bank.OpenAccounts(ctx, client.Opening{Name: "emma:eur", Currency: "EUR"},
		client.Opening{Name: "store:eur", Currency: "EUR"}, client.Opening{Name: "finn:eur", Currency: "EUR"})
	require.NoError(t, err)
	emma, store, finn := accounts[0], accounts[1], accounts[2]

	// The second run of a batch pays nothing, as the statement will show.
	for range 2 {
		_, err = payBonuses(ctx, bank, client.World, map[client.Account]int64{emma: 1000, store: 300})
		require.NoError(t, err)
	}
	results, err := payBonuses(ctx, bank, store, map[client.Account]int64{finn: 301})
	require.ErrorIs(t, err, client.ErrRefused)
	require.ErrorIs(t, results[0].Err(), client.ErrInsufficientFunds)
	_, err = payBonuses(ctx, bank, store, map[client.Account]int64{finn: -50})
	require.ErrorContains(t, err, "must not be negative")

	// The program's payment is refunded once.
	payment := client.Transfer{From: emma, To: store, Amount: client.Units(500),
		And: []client.Part{{From: store, To: client.Fees, Amount: client.Units(10)}}}
	require.NoError(t, client.SetID(&payment, "order-1004:1"))
	_, err = bank.Transfer(ctx, payment)
	require.NoError(t, err)
	for range 2 {
		require.NoError(t, refundOrder(ctx, bank))
	}

	var statement strings.Builder
	require.NoError(t, printStatement(ctx, bank, emma, &statement))
	require.Equal(t, "order-1004:refund-1 250 750\norder-1004:1 -500 500\nbonus-2026:"+emma.String()+":1 1000 1000\n", statement.String())
	balance, err := bank.Balance(ctx, store)
	require.NoError(t, err)
	require.Equal(t, "545", balance.Balance) // 300 + 490 - 245

	// The loop ends with its context.
	cancelled, cancel := context.WithCancel(ctx)
	cancel()
	calls := 0
	err = retry(cancelled, func() error {
		calls++
		require.Equal(t, 1, calls)
		return client.ErrUnknownOutcome
	})
	require.ErrorIs(t, err, client.ErrUnknownOutcome)
}
