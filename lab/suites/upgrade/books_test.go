//go:build upgrade

package upgrade

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/core/ledger"
	"raftbank/lab/fixtures/process"
)

// booksAreRefused checks that whatever needs format level 3 names the command that raises it.
func (u *upgrade) booksAreRefused() {
	u.t.Helper()
	if u.oldLevel >= ledger.LevelNames {
		return
	}
	ctx, books, date := u.t.Context(), u.Client.Books(), daysAgo(40)
	refused := func(what string) func(any, error) {
		return func(_ any, err error) {
			u.t.Helper()
			if err == nil || !strings.Contains(err.Error(), "raftbank upgrade finish") {
				u.t.Errorf("%s before the upgrade is finished: %v", what, err)
			}
		}
	}
	refused("opening an account")(books.OpenAccount(ctx, "@vat", client.Liability))
	refused("setting the zone")(books.SetTimeZone(ctx, "Europe/Berlin"))
	refused("closing")(books.Close(ctx, date))
	refused("a dated payment")(u.Client.Transfer(ctx, client.Transfer{From: 2, To: 1002, Amount: client.Units(1), EffectiveDate: date}))
	refused("overdrawing")(u.Client.Transfer(ctx, client.Transfer{From: 2, To: 1002, Amount: client.Units(11), Overdraw: true}))
	if u.oldLevel < ledger.LevelFacts {
		refused("a trial balance")(books.TrialBalance(ctx, client.ReportQuery{}))
	}
}

func daysAgo(n int) string { return time.Now().UTC().AddDate(0, 0, -n).Format(time.DateOnly) }

// reportsOldHistory checks the trial balance around the bank's first payment, which the release has
// committed on its two clusters at the times postedNs. Without a commit time, it is in transit in between.
func (u *upgrade) reportsOldHistory(postedNs []int64, timed bool) {
	const founded = "@world 30000 0"
	first, last := time.Unix(0, slices.Min(postedNs)), time.Unix(0, slices.Max(postedNs))
	between := []string{founded, "numbered 1 30001"}
	switch {
	case timed || first.Equal(last):
	case postedNs[0] < postedNs[1]:
		between = []string{founded, "numbered 1 30000", "in transit 0 1"}
	default:
		between = []string{founded, "numbered 0 30001", "in transit 1 0"}
	}
	u.trialBalanceIs(client.Period{KnownAt: first}, between...)
	u.trialBalanceIs(client.Period{KnownAt: last}, founded, "numbered 1 30001")
	u.trialBalanceIs(client.Period{}, founded, "numbered 4 30004")
}

// trialBalanceIs compares the names, debits and credits of a trial balance's lines.
func (u *upgrade) trialBalanceIs(p client.Period, want ...string) {
	u.t.Helper()
	trial, err := u.Client.Books().TrialBalance(u.t.Context(), client.ReportQuery{Period: p})
	u.must(err)
	var got []string
	for _, c := range trial.Currencies {
		for _, l := range c.Lines {
			got = append(got, fmt.Sprint(l.Name, " ", l.Debits, " ", l.Credits))
		}
	}
	if !slices.Equal(got, want) {
		u.t.Errorf("the trial balance of %+v has %q, want %q", p, got, want)
	}
}

// keepsBooks gives the upgraded bank a company account, dated payments and a closed period.
func (u *upgrade) keepsBooks() {
	ctx, books, date := u.t.Context(), u.Client.Books(), daysAgo(40)
	vat, err := books.OpenAccount(ctx, "@vat", client.Liability)
	u.must(err)
	for i, p := range []client.Transfer{
		{From: 2, To: 1002, Amount: client.Units(3), And: []client.Part{{From: 2, To: vat.Account, Amount: client.Units(2)}}, EffectiveDate: date},
		{From: 3, To: 1002, Amount: client.Units(15), Overdraw: true},
	} {
		p.ID, _ = client.TransferID(fmt.Sprint("books-", i)) // the text is valid
		_, err := u.Client.Transfer(ctx, p)
		u.must(err)
	}
	_, err = books.Close(ctx, date)
	u.must(err)
	u.trialBalanceIs(client.Period{To: date}, "@vat 0 2", "numbered 5 3")
	u.trialBalanceIs(client.Period{}, "@world 30000 0", "@vat 0 2", "numbered 24 30022")
	journal, err := books.Journal(ctx, client.JournalQuery{})
	u.must(err)
	if payments := slices.DeleteFunc(journal.Payments, func(p client.JournalPayment) bool { return p.Key == "" }); len(payments) != 6 {
		u.t.Errorf("the journal has %d payments, want 6: %+v", len(payments), payments)
	}
}

// oldClientUsesBooks lets the release read and pay with the accounts that keepsBooks has used.
func (u *upgrade) oldClientUsesBooks() {
	for _, x := range []struct {
		line string
		code int
		says string
	}{
		{"balance 2", 0, `"balance":"5"`},
		{"balance 3", 0, `"balance":"-5"`},
		{"history 2", 0, `"amount":"-5"`},
		{"history 3", 0, `"amount":"-15"`},
		{"transfer 3 1002 1", 3, "insufficient_funds"},
		{"transfer 1002 3 6", 0, "committed"},
		{"transfer 2 @fees 1", 0, "committed"},
		{"balance 3", 0, `"balance":"1"`},
		{"resolve books-0", 0, "committed"},
		{"datastore --all", 0, "entries"},
		{"account list", 0, "accounts"},
		{"audit", 0, `"ok":true`},
	} {
		o, err := process.Command(u.old, "", runBound, append(strings.Fields(x.line), "-o", "json", "--config", u.Config)...)
		u.must(err)
		if o.Code != x.code || !strings.Contains(o.Out, x.says) {
			u.t.Errorf("want exit %d and %q\n%s", x.code, x.says, o)
		}
	}
}
