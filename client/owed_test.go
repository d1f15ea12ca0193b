package client

import (
	"testing"
	"time"
)

func TestOwedAgreesWithTheBalanceSheet(t *testing.T) {
	withBooks(t, func(t *testing.T, n *network, c *Client) {
		ctx := t.Context()
		owed := func(at time.Time) string { return ok[map[Currency]string](t)(c.Books().Owed(ctx, at))[""] }
		before := owed(time.Time{})
		vat := ok[CompanyAccount](t)(c.Books().OpenAccount(ctx, "@vat", Liability))
		n.set(func() { n.bank.NowNs = booksStart.Add(time.Hour).UnixNano() })
		for _, x := range []Transfer{{From: World, To: 1, Amount: Units(50)}, {From: 1, To: vat.Account, Amount: Units(7)}, {From: 11, To: vat.Account, Amount: Units(1)}} {
			ok[Result](t)(c.Transfer(ctx, x))
		}
		sheet := ok[TrialBalance](t)(c.Books().TrialBalance(ctx, ReportQuery{})).BalanceSheet()
		if now := owed(time.Time{}); now != plus(before, "42") || now != sheet.Currencies[0].OwedToCustomers {
			t.Errorf("owed %s, then %s; the balance sheet has %+v", before, now, sheet.Currencies)
		}
		if then := owed(booksStart.Add(time.Minute)); then != before {
			t.Errorf("owed %s before the payments, want %s", then, before)
		}
	})
}
