package payouts

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/raftbanktest"
)

// TestRecipe follows the table in README.md. Each step runs twice, as it would after a timeout.
func TestRecipe(t *testing.T) {
	bank, _ := raftbanktest.New(t)
	ctx := t.Context()
	s, err := Open(ctx, bank, "mira")
	require.NoError(t, err)
	step := func(pending, available string, do func() error) {
		t.Helper()
		for range 2 {
			require.NoError(t, do())
			for account, want := range map[client.Account]string{s.pending: pending, s.available: available} {
				got, err := bank.Balance(ctx, account)
				require.NoError(t, err)
				require.Equal(t, want, got.Balance, got.Name)
			}
		}
	}
	earn := func(order string, price uint64) func() error {
		return func() error { return s.Earn(ctx, order, client.Units(price), client.Units(price/10)) }
	}
	payOut := func(id string, want uint64) func() error {
		return func() error {
			got, err := s.PayOut(ctx, id)
			require.Equal(t, client.Units(want), got)
			return err
		}
	}
	wantTotals := func(from, to time.Time, wantEarned, wantPaidOut int64) {
		t.Helper()
		earned, paidOut, err := s.Totals(ctx, from, to)
		require.NoError(t, err)
		require.Equal(t, wantEarned, earned)
		require.Equal(t, wantPaidOut, paidOut)
	}

	step("9000", "0", earn("a", 10000))
	step("13500", "0", earn("b", 5000))
	step("4500", "9000", func() error { return s.Release(ctx, "a") })
	step("4500", "0", payOut("1", 9000))
	step("4500", "9000", func() error { return s.ReturnPayout(ctx, "1") })
	step("4500", "0", payOut("2", 9000))
	step("4500", "-9000", func() error { return s.Chargeback(ctx, "a") })
	step("0", "-4500", func() error { return s.Release(ctx, "b") })
	_, err = s.PayOut(ctx, "3")
	require.ErrorIs(t, err, client.ErrInsufficientFunds)

	// A chargeback before the release prevents it.
	step("1800", "-4500", earn("c", 2000))
	step("0", "-4500", func() error { return s.Chargeback(ctx, "c") })
	step("0", "-4500", func() error { return s.Release(ctx, "c") })

	// An order that was never paid releases nothing.
	require.ErrorIs(t, s.Release(ctx, "d"), client.ErrNoPayment)

	// Only sale b and the second payout count.
	start, end := time.Now().AddDate(-1, 0, 0), time.Now().AddDate(1, 0, 0)
	wantTotals(start, end, 4500, 9000)

	// If the year ends just before sale b, the later chargeback still removes sale a from it.
	id, err := client.TransferID("sale:b")
	require.NoError(t, err)
	b, err := bank.Resolve(ctx, id)
	require.NoError(t, err)
	wantTotals(start, b.CommittedAt, 0, 0)
	wantTotals(b.CommittedAt, end, 4500, 9000)
}
