package client

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/zone"
)

// booksStart is when the tests of the books begin. It is later than the bank's founding.
var booksStart = time.Date(2031, 3, 27, 12, 0, 0, 0, time.UTC)

// withBooks runs a test on a bank at the newest format level, with its clock set to booksStart.
func withBooks(t *testing.T, f func(t *testing.T, n *network, c *Client)) {
	t.Helper()
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(func() {
			n.bank.NowNs = booksStart.UnixNano()
			n.bank.RaiseTo(ledger.Level)
		})
		f(t, n, c)
	})
}

func ok[T any](t *testing.T) func(T, error) T {
	return func(value T, err error) T {
		t.Helper()
		require.NoError(t, err)
		return value
	}
}

func wantMessage(t *testing.T, err error, code, words string) {
	t.Helper()
	require.Contains(t, apiError(t, err, code).Message, words)
}

func TestCompanyAccountsOpenOnceOnEveryCluster(t *testing.T) {
	withBooks(t, func(t *testing.T, n *network, c *Client) {
		ctx, names := t.Context(), []string{"@vat", "@revenue:usage", "@bank:main", "@vat"}
		opened := make([]CompanyAccount, len(names))

		// Open the accounts concurrently, one of them twice.
		var wg sync.WaitGroup
		for i, name := range names {
			wg.Go(func() {
				var err error
				opened[i], err = c.Books().OpenAccountWith(ctx, name, CompanySettings{Type: Liability, Refundable: new(true)})
				assert.NoError(t, err)
			})
		}
		wg.Wait()

		// The chart has the three built-in accounts and three new ones.
		chart := ok[Chart](t)(c.Books().Chart(ctx))
		require.Equal(t, opened[3], opened[0])
		require.Len(t, chart.Accounts, 6)

		// Another client finds them, and pays into them from both clusters.
		other := n.open(t, Options{})
		defer other.Close()
		for i, payer := range []Account{1, 11, 2} {
			require.Equal(t, names[i], must(other.NameOf(ctx, opened[i].Account)))
			ok[Result](t)(other.Transfer(ctx, Transfer{From: payer, To: ok[Account](t)(other.Find(ctx, names[i])), Amount: Units(1)}))
		}

		// Only SetType changes an account's type.
		_, err := c.Books().OpenAccount(ctx, "@vat", Asset)
		require.ErrorIs(t, err, ErrOtherSettings, "opening with another type")
		a := ok[CompanyAccount](t)(c.Books().ChangeAccount(ctx, "@bank:main", CompanySettings{Type: Asset}))
		require.Equal(t, Asset, a.Type)
		require.False(t, a.Refundable)
		require.True(t, opened[2].Refundable)

		// No further account was opened.
		_, err = c.Transfer(ctx, Transfer{From: 1, To: World + 6, Amount: Units(1)})
		require.ErrorIs(t, err, ErrNoAccount, "a payment to the next free number")
	})
}

func TestInterruptedOpeningResolvesOnlyOnceItIsRepeated(t *testing.T) {
	withBooks(t, func(t *testing.T, n *network, c *Client) {
		ctx := t.Context()
		entry := ledger.ChartEntry{Kind: ledger.ChartOpen, Account: shard.Exchange + 1, Type: ledger.TypeLiability, Text: "@vat"}
		n.set(func() {
			n.bank.Handle(1, &wire.ChangeRequest{Shard: 1, Changes: []ledger.Change{entry.Change(0)}})
		})
		require.Len(t, n.bank.State(1).Chart().Entries, 1, "C1 lacks the entry")
		_, err := c.Find(ctx, "@vat")
		require.ErrorIs(t, err, ErrNoAccount, "a name that C2 lacks")
		ok[CompanyAccount](t)(openVAT(t, c))
		n.set(func() { n.down[1], n.down[2], n.down[3] = true, true, true })
		other := n.open(t, Options{})
		defer other.Close()
		ok[Result](t)(other.Transfer(ctx, Transfer{From: 11, To: ok[Account](t)(other.Find(ctx, "@vat")), Amount: Units(1)}))
	})
}

func TestClosedPeriodRefusesDatedPayments(t *testing.T) {
	withBooks(t, func(t *testing.T, _ *network, c *Client) {
		ctx := t.Context()
		early := Transfer{ID: NewID(), From: 1, To: 11, Amount: Units(4), EffectiveDate: "2031-02-28"}
		ok[Result](t)(c.Transfer(ctx, early))

		// A day can be closed only after it has ended.
		ok[Chart](t)(c.Books().SetTimeZone(ctx, "UTC"))
		_, err := c.Books().Close(ctx, "2031-03-27")
		wantMessage(t, err, CodeUsage, "before it has ended")
		chart := ok[Chart](t)(c.Books().Close(ctx, "2031-02-28"))
		require.Equal(t, "2031-02-28", chart.ClosedThrough)
		require.Empty(t, chart.ClosingThrough)

		// New payments into the closed period are refused.
		ok[Result](t)(c.Transfer(ctx, early)) // a retry gets its first answer
		for _, late := range []Transfer{{From: 1, To: 2, Amount: Units(1)}, {From: 1, To: 12, Amount: Units(1)}, {From: 1, To: 12, All: true}, {From: World, To: Fees, Amount: Units(1)}} {
			late.EffectiveDate = "2031-02-28"
			_, err := c.Transfer(ctx, late)
			require.ErrorIs(t, err, ErrPeriodLocked, "%+v", late)
		}

		// A refund needs an open date too, and its retry must have the same date.
		refund := Refund{ID: NewID(), Payment: early.ID, Amount: Units(1), EffectiveDate: "2031-02-01"}
		_, err = c.Refund(ctx, refund)
		require.ErrorIs(t, err, ErrPeriodLocked, "a refund")
		refund.ID, refund.EffectiveDate = NewID(), "2031-03-01"
		ok[Result](t)(c.Refund(ctx, refund))
		refund.EffectiveDate = "2031-03-02"
		require.ErrorIs(t, second(c.Refund(ctx, refund)), ErrIDConflict, "the retry of a refund with another date was no conflict")

		// Reports show the period as closed, and the time zone can no longer change.
		report := ok[TrialBalance](t)(c.Books().TrialBalance(ctx, ReportQuery{To: "2031-02-28"}))
		require.True(t, report.Closed, "got %+v, want a closed period", report.ReportHead)
		_, err = c.Books().SetTimeZone(ctx, "Europe/Berlin")
		require.ErrorIs(t, err, ErrOtherSettings, "a zone after a close")

		// Reopened days accept payments again.
		chart = ok[Chart](t)(c.Books().Reopen(ctx, "2031-02-15"))
		require.Equal(t, "2031-02-14", chart.ClosedThrough)
		require.Len(t, chart.Changes, 2)
		require.Equal(t, "reopened", chart.Changes[1].Action)
		require.Equal(t, "2031-02-15", chart.Changes[1].Date)
		ok[Result](t)(c.Transfer(ctx, Transfer{From: 1, To: 12, Amount: Units(1), EffectiveDate: "2031-02-15"}))
	})
}

func second[T any](_ T, err error) error { return err }

func TestInvalidTermsLeaveTheIDUnusedAndSpareTheBatch(t *testing.T) {
	withBooks(t, func(t *testing.T, _ *network, c *Client) {
		ctx, good := t.Context(), Transfer{ID: NewID(), From: 1, To: 11, Amount: Units(1), EffectiveDate: "2031-03-27"}
		for words, change := range map[string]func(*Transfer){
			"in the future":    func(x *Transfer) { x.EffectiveDate = "2031-03-28" },
			"30 years":         func(x *Transfer) { x.EffectiveDate = "1999-12-31" },
			"day of the":       func(x *Transfer) { x.EffectiveDate = "2031-02-29" },
			"date and a code":  func(x *Transfer) { x.Code = 7 },
			"cannot overdraw;": func(x *Transfer) { x.All, x.Amount, x.Overdraw = true, Amount{}, true },
		} {
			bad := good
			change(&bad)
			results, _ := c.TransferBatch(ctx, []Transfer{bad, {From: 2, To: 12, Amount: Units(1), EffectiveDate: "2031-01-01"}})
			wantMessage(t, results[0].Err(), CodeUsage, words)
			require.NoError(t, results[1].Err(), "beside %q", words)
		}
		ok[Result](t)(c.Transfer(ctx, good))
	})
}

func TestBooksNeedTheUpgrade(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(n.bank.RaiseLevel)
		wantMessage(t, second(c.Transfer(t.Context(), Transfer{From: 1, To: 2, Amount: Units(1), Overdraw: true})), CodeUsage, "upgrade finish")
		wantMessage(t, second(c.Books().OpenAccount(t.Context(), "@vat", Liability)), CodeUsage, "upgrade finish")
	})
}

func TestOverdrawnAccountPaysNothingButItsHolds(t *testing.T) {
	withBooks(t, func(t *testing.T, _ *network, c *Client) {
		ctx, hold := t.Context(), NewID()

		// Account 1 has 10. It holds 3, and then overdraws by paying 25.
		ok[Result](t)(c.PlaceHold(ctx, Hold{ID: hold, From: 1, To: 2, Amount: Units(3), End: booksStart.Add(time.Hour)}))
		ok[Result](t)(c.Transfer(ctx, Transfer{From: 1, To: 11, Amount: Units(25), Overdraw: true}))

		// A new payment is refused, but the hold can be captured.
		_, err := c.Transfer(ctx, Transfer{From: 1, To: 2, Amount: Units(1)})
		require.ErrorIs(t, err, ErrInsufficientFunds, "a payment while overdrawn")
		ok[Result](t)(c.CaptureHold(ctx, Capture{Hold: hold, Amount: Units(3), EffectiveDate: "2031-03-01"}))

		// The statement marks only the payment that asked to overdraw.
		h := ok[History](t)(c.History(ctx, 1, HistoryOptions{}))
		require.Equal(t, "-18", h.Balance)
		require.Equal(t, "2031-03-01", h.Lines[1].EffectiveDate)
		require.False(t, h.Lines[1].Overdraw)
		require.True(t, h.Lines[2].Overdraw)

		// After a top-up, the account pays again.
		ok[Result](t)(c.Transfer(ctx, Transfer{From: World, To: 1, Amount: Units(19)}))
		ok[Result](t)(c.Transfer(ctx, Transfer{From: 1, To: 2, Amount: Units(1)}))
	})
}

func TestEndOfDayInEveryKindOfZone(t *testing.T) {
	for _, name := range []string{"UTC", "Europe/Berlin", "America/Santiago", "America/Havana", "Pacific/Kiritimati", "Australia/Lord_Howe"} {
		z := ok[zone.Zone](t)(zoneOf(&ledger.Chart{Zone: name}))
		local := ok[*time.Location](t)(time.LoadLocation(name))
		first := ok[ledger.Day](t)(parseDay("", "2026-01-01"))
		calendar := z.Calendar(int64(first)*ledger.DayNs, int64(first+370)*ledger.DayNs)
		for day := first; day < first+366; day++ {
			end := z.EndOf(day)
			for ns := end - int64(3*time.Hour); ns < end+int64(3*time.Hour); ns += int64(15 * time.Minute) {
				date := time.Unix(0, ns).In(local).Format(time.DateOnly)
				require.Equal(t, date, dateOf(calendar.DayOf(ns)), name)
				if ns >= end {
					require.Greater(t, date, dateOf(day), name)
				}
				require.Equal(t, day, calendar.DayOf(end-1), name)
			}
		}
	}
}

func TestFinancialStatementsFollowTheTypes(t *testing.T) {
	withBooks(t, func(t *testing.T, _ *network, c *Client) {
		ctx := t.Context()
		costs := ok[CompanyAccount](t)(c.Books().OpenAccount(ctx, "@costs", Expense)).Account
		for _, x := range []Transfer{
			{From: 1, To: Fees, Amount: Units(5), EffectiveDate: "2031-02-01"}, {From: 11, To: Fees, Amount: Units(7)}, {From: costs, To: World, Amount: Units(2)},
		} {
			ok[Result](t)(c.Transfer(ctx, x))
		}

		// March's income statement leaves out the fee from February.
		report := ok[TrialBalance](t)(c.Books().TrialBalance(ctx, ReportQuery{From: "2031-03-01"}))
		income := report.IncomeStatement().Currencies[0]
		require.Equal(t, "7", income.Revenue.Total)
		require.Equal(t, "2", income.Expenses.Total)
		require.Equal(t, "5", income.NetIncome)

		// The balance sheet retains the earnings of both months.
		sheet := report.BalanceSheet().Currencies[0]
		require.Equal(t, "198", sheet.Assets.Total)
		require.Equal(t, "198", sheet.Claims)
		require.Equal(t, "188", sheet.OwedToCustomers)
		require.Equal(t, []ReportLine{{"retained earnings", LineEarnings, "10"}}, sheet.Equity.Lines)
	})
}
