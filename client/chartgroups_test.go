package client

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

// openWith opens accounts in EUR, and gives them their balances in January 2031.
func openWith(t *testing.T, c *Client, balances map[string]int) {
	t.Helper()
	for name, balance := range balances {
		a := ok[Account](t)(c.OpenAccount(t.Context(), Opening{Name: name, Currency: "EUR", CreditLine: Units(1000)}))
		payment := Transfer{From: World, To: a, Amount: Units(uint64(max(balance, -balance))), Currency: "EUR", EffectiveDate: "2031-01-05"}
		if balance < 0 {
			payment.From, payment.To = a, World
		}
		ok[Result](t)(c.Transfer(t.Context(), payment))
	}
}

// customerLines returns the customers' lines of a trial balance in EUR, as "TYPE NAME DEBIT CREDIT".
func customerLines(t *testing.T, c *Client, q ReportQuery) (lines []string) {
	t.Helper()
	currencies := ok[TrialBalance](t)(c.Books().TrialBalance(t.Context(), q)).Currencies
	for _, l := range currencies[len(currencies)-1].Lines {
		if l.Kind == LineGroup {
			lines = append(lines, fmt.Sprint(l.Type, " ", l.Name, " ", l.ClosingDebit, " ", l.ClosingCredit))
		}
	}
	return lines
}

// postedTypes returns the type of each account in the journal, which it reads in pages of one payment.
func postedTypes(t *testing.T, c *Client, p Period) map[string]AccountType {
	t.Helper()
	types := map[string]AccountType{}
	for q := (JournalQuery{Period: p, Limit: 1}); ; {
		page := ok[JournalPage](t)(c.Books().Journal(t.Context(), q))
		for _, payment := range page.Payments {
			for _, posting := range payment.Postings {
				types[posting.Account] = posting.Type
			}
		}
		if q.After = page.Next; q.After == "" {
			return types
		}
	}
}

var lender = map[string]int{"ana:loan-1:principal": -100, "ben:loan-2:principal": -50, "ben:loan-3:principal": 5, "ana:wallet": 30, "ben:wallet": -7}

func TestReportsUseTheChartsGroups(t *testing.T) {
	withBooks(t, func(t *testing.T, _ *network, c *Client) {
		ctx, books := t.Context(), c.Books()
		openWith(t, c, lender)
		ok[Chart](t)(books.SetGroup(ctx, "*:principal", Asset))

		// The wallets keep their default group.
		require.Equal(t, []string{"asset *:principal 145 0", "liability *:wallet 0 23"}, customerLines(t, c, ReportQuery{}))

		// A reader's patterns change the lines, but no account's type.
		byOwner := []string{"asset ana:* 100 0", "asset other 45 0", "liability ana:* 0 30", "liability other 7 0"}
		require.Equal(t, byOwner, customerLines(t, c, ReportQuery{Groups: []string{"ana:*"}}))
		require.Equal(t, []string{"asset * 145 0", "liability * 0 23"}, customerLines(t, c, ReportQuery{Groups: []string{"*"}}))

		types := postedTypes(t, c, Period{})
		require.Equal(t, Asset, types["ben:loan-3:principal"])
		require.Equal(t, Liability, types["ben:wallet"])

		// The second page of a group has the types too.
		first := ok[GroupPage](t)(books.GroupAccounts(ctx, GroupQuery{Group: "*:principal", Limit: 1}))
		rest := ok[GroupPage](t)(books.GroupAccounts(ctx, GroupQuery{After: first.Next}))
		require.Len(t, rest.Lines, 2)
		require.Equal(t, Asset, rest.Lines[1].Type)

		// The loans have left their default groups.
		ok[Chart](t)(books.SetGroup(ctx, "ana:loan-1:principal", Liability))
		require.Len(t, ok[GroupPage](t)(books.GroupAccounts(ctx, GroupQuery{Group: "*:principal"})).Lines, 2)
		require.Len(t, ok[GroupPage](t)(books.GroupAccounts(ctx, GroupQuery{Group: "ana:loan-1:principal"})).Lines, 1)
	})
}

func TestLoansAreNotDeductedFromWhatIsOwed(t *testing.T) {
	withBooks(t, func(t *testing.T, _ *network, c *Client) {
		ctx, books := t.Context(), c.Books()
		openWith(t, c, lender)
		ok[Chart](t)(books.SetGroup(ctx, "*:principal", Asset))
		world := ReportLine{"@world", LineCompany, "-122"}

		net := ok[BalanceSheet](t)(books.BalanceSheet(ctx, BalanceSheetQuery{})).Currencies[1]
		require.Equal(t, []ReportLine{world, {"*:principal", LineGroup, "145"}}, net.Assets.Lines)
		require.Equal(t, "23", net.OwedToCustomers)

		// An overpaid loan is money that the company owes.
		gross := ok[BalanceSheet](t)(books.BalanceSheet(ctx, BalanceSheetQuery{Gross: true})).Currencies[1]
		require.Equal(t, []ReportLine{world, {"*:principal", LineGroup, "150"}, {"*:wallet", LineOverdrawn, "7"}}, gross.Assets.Lines)
		require.Equal(t, []ReportLine{{"*:wallet", LineGroup, "30"}, {"*:principal", LineOverpaid, "5"}}, gross.Liabilities.Lines)
		require.Equal(t, "35", gross.OwedGross)
		require.Equal(t, "7", gross.Overdrawn)
	})
}

func TestNoGroupHasAccountsWithoutAName(t *testing.T) {
	withBooks(t, func(t *testing.T, _ *network, c *Client) {
		ok[Result](t)(c.Transfer(t.Context(), Transfer{From: 1, To: 2, Amount: Units(1)}))
		ok[Chart](t)(c.Books().SetGroup(t.Context(), "*", Asset))
		require.Equal(t, []string{"liability numbered 0 200"}, customerLines(t, c, ReportQuery{}))
		require.Equal(t, map[string]AccountType{"@world": Asset, "numbered": Liability, "1": Liability, "2": Liability}, postedTypes(t, c, Period{}))
	})
}

func TestOneGroupReplacesTooManyDefaultGroups(t *testing.T) {
	withBooks(t, func(t *testing.T, _ *network, c *Client) {
		ctx, books := t.Context(), c.Books()
		loans := map[string]int{}
		for i := range serverapi.MaxGroups + 1 {
			loans[fmt.Sprint("customer:loan-", i)] = -2
		}
		openWith(t, c, loans)
		_, err := books.TrialBalance(ctx, ReportQuery{})
		wantMessage(t, err, CodeUsage, "raftbank books set-group")

		ok[Chart](t)(books.SetGroup(ctx, "*:loan-*", Asset))
		require.Equal(t, []string{"asset *:loan-* 2002 0"}, customerLines(t, c, ReportQuery{}))
	})
}

func TestClosedPeriodsKeepTheirGroups(t *testing.T) {
	withBooks(t, func(t *testing.T, n *network, c *Client) {
		ctx, books := t.Context(), c.Books()
		openWith(t, c, map[string]int{"ana:loan-1": -100})
		want := func(to string, knownAt time.Time, wantType AccountType, group string) {
			t.Helper()
			p := Period{To: to, KnownAt: knownAt}
			require.Equal(t, []string{fmt.Sprint(wantType, " ", group, " 100 0")}, customerLines(t, c, ReportQuery{Period: p}))
			require.Equal(t, wantType, postedTypes(t, c, p)["ana:loan-1"])
		}

		// January closes without a group, and February with one that is removed afterwards.
		ok[Chart](t)(books.SetTimeZone(ctx, "UTC"))
		ok[Chart](t)(books.Close(ctx, "2031-01-31"))
		beforeGroup := n.advance(time.Hour)
		ok[Chart](t)(books.SetGroup(ctx, "*:loan-*", Asset))
		ok[Chart](t)(books.Close(ctx, "2031-02-28"))
		ok[Chart](t)(books.RemoveGroup(ctx, "*:loan-*"))
		ok[Chart](t)(books.SetGroup(ctx, "ana:*", Liability))
		want("2031-01-31", time.Time{}, Liability, "*:loan-1")
		want("2031-02-28", time.Time{}, Asset, "*:loan-*")
		want("2031-02-28", beforeGroup, Liability, "*:loan-1")
		want("2031-03-01", time.Time{}, Liability, "ana:*")

		// Reopened days take the present groups.
		ok[Chart](t)(books.Reopen(ctx, "2031-01-20"))
		want("2031-01-19", time.Time{}, Liability, "*:loan-1")
		want("2031-01-31", time.Time{}, Liability, "ana:*")
	})
}

func TestGroupsAreSetOnceOnEveryCluster(t *testing.T) {
	withBooks(t, func(t *testing.T, n *network, c *Client) {
		ctx, books := t.Context(), c.Books()
		ok[Chart](t)(books.SetGroup(ctx, "*:principal", Liability))
		ok[Chart](t)(books.SetGroup(ctx, "bad-*:principal", Asset))
		ok[Chart](t)(books.SetGroup(ctx, "*:principal", Asset))
		require.True(t, ok[Chart](t)(books.RemoveGroup(ctx, "*:unknown")).Unchanged)
		chart := ok[Chart](t)(books.SetGroup(ctx, "*:principal", Asset))
		require.True(t, chart.Unchanged)

		// The narrower pattern comes first, although it is newer.
		require.Equal(t, []AccountGroup{{"bad-*:principal", Asset}, {"*:principal", Asset}}, chart.Groups)
		require.Len(t, chart.GroupChanges, 3)
		require.Equal(t, n.bank.State(1).Groups(), n.bank.State(2).Groups())
	})
}

func TestInvalidGroupsAreRefused(t *testing.T) {
	withBooks(t, func(t *testing.T, _ *network, c *Client) {
		ctx, books := t.Context(), c.Books()
		_, err := books.SetGroup(ctx, "*:interest", Revenue)
		wantMessage(t, err, CodeUsage, "must be asset or liability")
		_, err = books.SetGroup(ctx, "@loans:*", Asset)
		wantMessage(t, err, CodeUsage, "invalid group pattern")
		_, err = books.RemoveGroup(ctx, "")
		wantMessage(t, err, CodeUsage, "invalid group pattern")

		// A full chart still lets its groups change.
		for i := range shard.MaxPatterns {
			ok[Chart](t)(books.SetGroup(ctx, fmt.Sprint("*:kind-", i), Asset))
		}
		_, err = books.SetGroup(ctx, "*:more", Asset)
		wantMessage(t, err, CodeRefused, "at most 32 groups")
		ok[Chart](t)(books.SetGroup(ctx, "*:kind-0", Liability))
		ok[Chart](t)(books.RemoveGroup(ctx, "*:kind-1"))
	})
}

func TestGroupsWaitForTheUpgrade(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(func() { n.bank.RaiseTo(ledger.LevelBlocks) })
		_, err := c.Books().SetGroup(t.Context(), "*:principal", Asset)
		wantMessage(t, err, CodeUsage, "raftbank upgrade finish")
	})
}
