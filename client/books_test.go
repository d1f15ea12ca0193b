package client

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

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
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

func wantMessage(t *testing.T, err error, code, words string) {
	t.Helper()
	if e := apiError(t, err, code); !strings.Contains(e.Message, words) {
		t.Errorf("got %q, want %q in it", e.Message, words)
	}
}

func TestCompanyAccountsOpenOnceOnEveryCluster(t *testing.T) {
	withBooks(t, func(t *testing.T, n *network, c *Client) {
		ctx, names := t.Context(), []string{"@vat", "@revenue:usage", "@bank:main", "@vat"}
		opened := make([]CompanyAccount, len(names))
		var wg sync.WaitGroup
		for i, name := range names {
			wg.Go(func() {
				var err error
				if opened[i], err = c.Books().OpenAccount(ctx, name, Liability); err != nil {
					t.Error(err)
				}
			})
		}
		wg.Wait()
		if chart := ok[Chart](t)(c.Books().Chart(ctx)); opened[0] != opened[3] || len(chart.Accounts) != 6 {
			t.Fatalf("opened %+v, the chart has %+v", opened, chart.Accounts)
		}
		other := n.open(t, Options{})
		defer other.Close()
		for i, payer := range []Account{1, 11, 2} {
			if name := other.NameOf(ctx, opened[i].Account); name != names[i] {
				t.Errorf("%s is called %s", names[i], name)
			}
			ok[Result](t)(other.Transfer(ctx, Transfer{From: payer, To: ok[Account](t)(other.Find(ctx, names[i])), Amount: Units(1)}))
		}
		if _, err := c.Books().OpenAccount(ctx, "@vat", Asset); !errors.Is(err, ErrOtherSettings) {
			t.Errorf("opening with another type: %v", err)
		}
		if a := ok[CompanyAccount](t)(c.Books().SetType(ctx, "@bank:main", Asset)); a.Type != Asset || a.Refundable || !opened[2].Refundable {
			t.Errorf("%+v became %+v", opened[2], a)
		}
		if _, err := c.Transfer(ctx, Transfer{From: 1, To: World + 6, Amount: Units(1)}); !errors.Is(err, ErrNoAccount) {
			t.Errorf("a payment to the next free number: %v", err)
		}
	})
}

func TestInterruptedOpeningResolvesOnlyOnceItIsRepeated(t *testing.T) {
	withBooks(t, func(t *testing.T, n *network, c *Client) {
		ctx := t.Context()
		entry := ledger.ChartEntry{Kind: ledger.ChartOpen, Account: shard.Exchange + 1, Type: ledger.TypeLiability, Text: "@vat"}
		n.set(func() {
			n.bank.Handle(1, &wire.ChangeRequest{Header: wire.Header{Shard: 1}, Changes: []ledger.Change{entry.Change(0)}})
		})
		if len(n.bank.State(1).Chart().Entries) != 1 {
			t.Fatal("C1 lacks the entry")
		}
		if _, err := c.Find(ctx, "@vat"); !errors.Is(err, ErrNoAccount) {
			t.Fatalf("a name that C2 lacks: %v", err)
		}
		ok[CompanyAccount](t)(c.Books().OpenAccount(ctx, "@vat", Liability))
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
		_, err := c.Books().Close(ctx, "2031-03-27")
		wantMessage(t, err, CodeUsage, "before it has ended")
		if chart := ok[Chart](t)(c.Books().Close(ctx, "2031-02-28")); chart.ClosedThrough != "2031-02-28" || chart.ClosingThrough != "" {
			t.Errorf("got %+v, want books closed through 2031-02-28, and no close in progress", chart)
		}
		ok[Result](t)(c.Transfer(ctx, early)) // a retry gets its first answer
		for _, late := range []Transfer{{From: 1, To: 2, Amount: Units(1)}, {From: 1, To: 12, Amount: Units(1)}, {From: 1, To: 12, All: true}, {From: World, To: Fees, Amount: Units(1)}} {
			late.EffectiveDate = "2031-02-28"
			if _, err := c.Transfer(ctx, late); !errors.Is(err, ErrPeriodLocked) {
				t.Errorf("%+v: %v, want ErrPeriodLocked", late, err)
			}
		}
		refund := Refund{ID: NewID(), Payment: early.ID, Amount: Units(1), EffectiveDate: "2031-02-01"}
		if _, err := c.Refund(ctx, refund); !errors.Is(err, ErrPeriodLocked) {
			t.Errorf("a refund: %v", err)
		}
		refund.ID, refund.EffectiveDate = NewID(), "2031-03-01"
		ok[Result](t)(c.Refund(ctx, refund))
		refund.EffectiveDate = "2031-03-02"
		if !errors.Is(second(c.Refund(ctx, refund)), ErrIDConflict) {
			t.Error("the retry of a refund with another date was no conflict")
		}
		if report := ok[TrialBalance](t)(c.Books().TrialBalance(ctx, ReportQuery{Period: Period{To: "2031-02-28"}})); !report.Closed {
			t.Errorf("got %+v, want a closed period", report.ReportHead)
		}
		if _, err := c.Books().SetTimeZone(ctx, "Europe/Berlin"); !errors.Is(err, ErrOtherSettings) {
			t.Errorf("a zone after a close: %v", err)
		}
		chart := ok[Chart](t)(c.Books().Reopen(ctx, "2031-02-15"))
		if chart.ClosedThrough != "2031-02-14" || len(chart.Changes) != 2 || chart.Changes[1].Action != "reopened" || chart.Changes[1].Date != "2031-02-15" {
			t.Errorf("got %+v, want books reopened from 2031-02-15", chart)
		}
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
			if results[1].Err() != nil {
				t.Errorf("beside %q: %v", words, results[1].Err())
			}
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
		ok[Result](t)(c.PlaceHold(ctx, Hold{ID: hold, From: 1, To: 2, Amount: Units(3), End: booksStart.Add(time.Hour)}))
		ok[Result](t)(c.Transfer(ctx, Transfer{From: 1, To: 11, Amount: Units(25), Overdraw: true}))
		if _, err := c.Transfer(ctx, Transfer{From: 1, To: 2, Amount: Units(1)}); !errors.Is(err, ErrInsufficientFunds) {
			t.Errorf("a payment while overdrawn: %v", err)
		}
		ok[Result](t)(c.CaptureHold(ctx, Capture{Hold: hold, Amount: Units(3), EffectiveDate: "2031-03-01"}))
		h := ok[History](t)(c.History(ctx, 1, HistoryOptions{}))
		if h.Balance != "-18" || h.Lines[1].EffectiveDate != "2031-03-01" || h.Lines[1].Overdraw || !h.Lines[2].Overdraw {
			t.Errorf("%+v", h)
		}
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
				if dateOf(calendar.DayOf(ns)) != date || ns >= end && date <= dateOf(day) || calendar.DayOf(end-1) != day {
					t.Fatalf("%s: %s ends at %s, and %s is on %s", name, dateOf(day), time.Unix(0, end).UTC(), time.Unix(0, ns).UTC(), dateOf(calendar.DayOf(ns)))
				}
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
		report := ok[TrialBalance](t)(c.Books().TrialBalance(ctx, ReportQuery{Period: Period{From: "2031-03-01"}}))
		if income := report.IncomeStatement().Currencies[0]; income.Revenue.Total != "7" || income.Expenses.Total != "2" || income.NetIncome != "5" {
			t.Errorf("got %+v, want revenue 7, expenses 2 and net income 5", income)
		}
		sheet := report.BalanceSheet().Currencies[0]
		if sheet.Assets.Total != "198" || sheet.Claims != "198" || sheet.OwedToCustomers != "188" ||
			!slices.Equal(sheet.Equity.Lines, []ReportLine{{"retained earnings", LineEarnings, "10"}}) {
			t.Errorf("%+v", sheet)
		}
	})
}
