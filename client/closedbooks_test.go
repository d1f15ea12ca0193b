package client

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// addToChart adds entries on both clusters, as another client would.
func (n *network) addToChart(entries ...ledger.ChartEntry) {
	n.set(func() {
		for _, e := range entries {
			for s, leader := range map[shard.ID]shard.ServerID{1: 1, 2: 4} {
				change := e.Change(len(n.bank.State(s).Chart().List(e.Kind.List())))
				n.bank.Handle(leader, &wire.ChangeRequest{Shard: s, Changes: []ledger.Change{change}})
			}
		}
	})
}

// advance moves the bank's clock forward by d, and returns the time halfway through that step.
func (n *network) advance(d time.Duration) (between time.Time) {
	n.set(func() {
		between = time.Unix(0, n.bank.NowNs).Add(d / 2)
		n.bank.NowNs += int64(d)
	})
	return between
}

func TestReportsUseTheTypesOfTheirClose(t *testing.T) {
	withBooks(t, func(t *testing.T, n *network, c *Client) {
		ctx, books := t.Context(), c.Books()
		hosting := ok[CompanyAccount](t)(books.OpenAccount(ctx, "@hosting", Equity))
		for range 2 {
			ok[Result](t)(c.Transfer(ctx, Transfer{From: hosting.Account, To: World, Amount: Units(4), Currency: "EUR", EffectiveDate: "2031-01-05"}))
		}

		// want checks the type of @hosting in the trial balance and in each page of the journal.
		want := func(to string, knownAt time.Time, want AccountType) {
			t.Helper()
			p := Period{From: "2031-01-01", To: to, KnownAt: knownAt}
			for _, l := range ok[TrialBalance](t)(books.TrialBalance(ctx, ReportQuery{Period: p})).Currencies[1].Lines {
				if l.Name == hosting.Name {
					require.Equal(t, want, l.Type, "in the trial balance")
				}
			}
			q := JournalQuery{Period: p, Limit: 1}
			for range 2 {
				page := ok[JournalPage](t)(books.Journal(ctx, q))
				require.Equal(t, want, page.Payments[0].Postings[0].Type, "in the journal")
				q.After = page.Next
			}
		}

		// January closes with the account as an expense, and February with it as an asset.
		ok[Chart](t)(books.SetTimeZone(ctx, "UTC"))
		beforeClose := n.advance(time.Hour)
		ok[CompanyAccount](t)(books.ChangeAccount(ctx, hosting.Name, CompanySettings{Type: Expense}))
		ok[Chart](t)(books.Close(ctx, "2031-01-31"))
		ok[CompanyAccount](t)(books.ChangeAccount(ctx, hosting.Name, CompanySettings{Type: Asset}))
		ok[Chart](t)(books.Close(ctx, "2031-02-28"))
		ok[CompanyAccount](t)(books.ChangeAccount(ctx, hosting.Name, CompanySettings{Type: Liability, Refundable: new(true)}))
		want("2031-01-31", time.Time{}, Expense)
		want("2031-01-31", beforeClose, Equity)
		want("2031-02-01", time.Time{}, Asset)
		want("2031-03-01", time.Time{}, Liability)

		// Reopened days take the current type, unless the report asks what was known before.
		beforeReopening := n.advance(time.Hour)
		chart := ok[Chart](t)(books.Reopen(ctx, "2031-01-20"))
		want("2031-01-19", time.Time{}, Expense)
		want("2031-01-31", time.Time{}, Liability)
		want("2031-01-31", beforeReopening, Expense)

		// The chart lists all three changes.
		got := chart.TypeChanges
		require.Len(t, got, 3)
		require.Equal(t, TypeChange{got[1].Time, hosting.Name, Expense, Asset, Actor{}}, got[1])
	})
}

func TestClosedDaysFollowTheRecordedOffsets(t *testing.T) {
	for _, name := range []string{"Europe/Berlin", "Europe/Unknown_Here"} {
		withBooks(t, func(t *testing.T, n *network, c *Client) {
			ctx := t.Context()
			day := ok[ledger.Day](t)(parseDay("", "2031-03-27"))
			// In the time zone data of the client that closed the books, the day ends at 03:00 UTC.
			n.addToChart(ledger.ChartEntry{Kind: ledger.ChartZone, Text: name}, ledger.OffsetEntry(-3*3600, day.OverNs()))
			for i, wait := range []time.Duration{0, 14 * time.Hour, 2 * time.Hour} {
				n.advance(wait)
				ok[Result](t)(c.Transfer(ctx, Transfer{From: 1, To: Fees, Amount: Units(1 << i)}))
				_, err := c.Books().Close(ctx, dateOf(day))
				require.Equal(t, i == 2, err == nil, "%s, closing after payment %d: %v", name, i, err)
			}

			// The day has only the first two payments, of 1 and 2.
			got := ok[IncomeStatement](t)(c.Books().IncomeStatement(ctx, ReportQuery{To: dateOf(day)}))
			require.Equal(t, "3", got.Currencies[0].NetIncome, name)
			require.True(t, got.Closed, name)
		})
	}
}

func TestEarlierClosesGetTheirOffsets(t *testing.T) {
	withBooks(t, func(t *testing.T, n *network, c *Client) {
		// The books were closed without recording the zone's offsets.
		day := ok[ledger.Day](t)(parseDay("", "2031-03-31"))
		n.addToChart(ledger.ChartEntry{Kind: ledger.ChartZone, Text: "posix/Europe/Berlin"},
			ledger.ChartEntry{Kind: ledger.ChartLock, Day: day}, ledger.ChartEntry{Kind: ledger.ChartConfirm})

		// Afterwards the chart has the offsets on both sides of the change to summer time.
		require.NoError(t, c.Books().recordOffsets(t.Context()))
		chart := n.bank.State(2).Chart()
		winter, untilNs := chart.Offsets.At(booksStart.UnixNano())
		summer, _ := chart.Offsets.At(untilNs)
		require.Equal(t, int32(3600), winter)
		require.Equal(t, int32(7200), summer)
		require.Equal(t, time.Date(2031, 3, 30, 1, 0, 0, 0, time.UTC).UnixNano(), untilNs)
		require.False(t, chart.NeedsZoneData(day))
		again := ok[Chart](t)(c.Books().SetTimeZone(t.Context(), chart.Zone))
		require.True(t, again.Unchanged, "setting the bank's own zone again changed something")
	})
}

func TestNewZoneNeedsAnIANAName(t *testing.T) {
	for _, name := range []string{"UTC", "Etc/GMT+5", "America/Argentina/Buenos_Aires", "America/Port-au-Prince"} {
		require.NoError(t, checkZoneName(name))
	}
	withBooks(t, func(t *testing.T, _ *network, c *Client) {
		for _, name := range []string{"", "posix/Europe/Berlin", "right/UTC", "posixrules", "Europe//Berlin", "./UTC", "Factory", "Local", "Europe"} {
			_, err := c.Books().SetTimeZone(t.Context(), name)
			wantMessage(t, err, CodeUsage, "IANA")
		}
	})
}

func TestBankThatClosedWithoutAZoneClosesAgain(t *testing.T) {
	withBooks(t, func(t *testing.T, n *network, c *Client) {
		// A client of an earlier release has closed January without setting a zone.
		day := ok[ledger.Day](t)(parseDay("", "2031-01-31"))
		n.addToChart(ledger.ChartEntry{Kind: ledger.ChartLock, Day: day}, ledger.ChartEntry{Kind: ledger.ChartConfirm})

		// February closes in UTC too.
		chart := ok[Chart](t)(c.Books().Close(t.Context(), "2031-02-28"))
		require.Equal(t, "2031-02-28", chart.ClosedThrough)
		require.Equal(t, "UTC", chart.TimeZone)
	})
}

func TestFormerZoneNameWorksOnlyIfItIsStored(t *testing.T) {
	withBooks(t, func(t *testing.T, n *network, c *Client) {
		// A bank cannot get the name.
		_, err := c.Books().SetTimeZone(t.Context(), "Canada/Pacific")
		wantMessage(t, err, CodeUsage, "use America/Vancouver")

		// A bank that has it can set it at every start, and close.
		n.addToChart(ledger.ChartEntry{Kind: ledger.ChartZone, Text: "Canada/Pacific"})
		again := ok[Chart](t)(c.Books().SetTimeZone(t.Context(), "Canada/Pacific"))
		require.True(t, again.Unchanged)
		closed := ok[Chart](t)(c.Books().Close(t.Context(), "2031-02-28"))
		require.Equal(t, "Canada/Pacific", closed.TimeZone)
	})
}
