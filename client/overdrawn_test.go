package client

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/server/view"
)

func TestOverdrawnAccountsAreSummedAndListed(t *testing.T) {
	withBooks(t, func(t *testing.T, n *network, c *Client) {
		ctx := t.Context()
		open := func(name string) Account {
			return ok[Account](t)(c.OpenAccount(ctx, Opening{Name: name, Currency: "EUR"}))
		}
		pay := func(from, to Account, amount uint64) {
			ok[Result](t)(c.Transfer(ctx, Transfer{From: from, To: to, Amount: Units(amount), Overdraw: true}))
		}

		// Three customers overdraw. Later, dan's account is topped up to zero.
		pay(open("ben"), open("cy"), 80)
		pay(open("dan"), open("eve"), 15)
		pay(open("fay"), open("eve"), 5)
		then := n.advance(time.Hour)
		pay(World, open("dan"), 15)
		got := ok[map[Currency]CustomerBalances](t)(c.Books().CustomerBalances(ctx))["EUR"]
		require.Equal(t, CustomerBalances{"100", "85", "15"}, got)

		// The list has dan only at the earlier time.
		for at, want := range map[time.Time]string{{}: "[ben fay]", then: "[ben dan fay]"} {
			var names []string
			for q := (AccountQuery{Overdrawn: true, At: at, Limit: 1}); q.Overdrawn || q.After != ""; {
				page, next, err := c.Accounts(ctx, q)
				for _, a := range ok[[]AccountInfo](t)(page, err) {
					names = append(names, a.Name)
				}
				q = AccountQuery{After: next, Limit: 1}
			}
			require.Equal(t, want, fmt.Sprint(names), "overdrawn at %v", at)
		}
	})
}

func TestReportsOfManyAccountsAndGroups(t *testing.T) {
	withBooks(t, func(t *testing.T, _ *network, c *Client) {
		ctx := t.Context()
		const count = view.OverdrawnSlots + 1
		for i := range count {
			a := ok[Account](t)(c.OpenAccount(ctx, Opening{Name: fmt.Sprint("ana:", i), Currency: "EUR"}))
			ok[Result](t)(c.Transfer(ctx, Transfer{From: a, To: Fees, Amount: Units(1), Overdraw: true}))
		}
		_, err := c.Books().TrialBalance(ctx, ReportQuery{})
		wantMessage(t, err, CodeUsage, "1000 groups")
		income := ok[IncomeStatement](t)(c.Books().IncomeStatement(ctx, ReportQuery{}))
		sheet := ok[BalanceSheet](t)(c.Books().BalanceSheet(ctx, BalanceSheetQuery{ReportQuery{Groups: []string{"*"}}, true}))
		want := fmt.Sprint(count)
		require.Equal(t, want, income.Currencies[0].NetIncome)
		require.Equal(t, want, sheet.Currencies[1].Overdrawn)
	})
}
