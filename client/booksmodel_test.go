package client

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/lab/fixtures/skip"
)

// modelPosting is one side of a part, as a plain list of payments has it. Debits are positive.
type modelPosting struct {
	key, account, date string
	at                 time.Time
	amount             int64
}

// booksModel pays at random, and keeps the books in a list.
type booksModel struct {
	t        *testing.T
	n        *network
	c        *Client
	random   *rand.Rand
	zone     *time.Location
	names    []string
	postings []modelPosting
	now      time.Time
}

// TestReportsMatchAListOfPayments compares reports with a list, across a change of daylight
// saving time, two splits and a close, with scans that need many pages.
func TestReportsMatchAListOfPayments(t *testing.T) {
	skip.Slow(t)
	for seed := range uint64(3) {
		withBooks(t, func(t *testing.T, n *network, c *Client) {
			m := &booksModel{t: t, n: n, c: c, random: rand.New(rand.NewPCG(seed, 1)), now: booksStart}
			m.open()
			m.pay(60)
			known := m.now
			n.set(func() { n.bank.Split(1) })
			m.pay(60)

			// The report of a closed period survives a split and later payments.
			ok[Chart](t)(c.Books().Close(t.Context(), "2031-03-29"))
			closed := ReportQuery{From: "2031-03-25", To: "2031-03-29"}
			before := ok[TrialBalance](t)(c.Books().TrialBalance(t.Context(), closed))
			n.set(func() { n.bank.Split(shard.ID(2 + seed%2)) })
			m.pay(60)
			after := ok[TrialBalance](t)(c.Books().TrialBalance(t.Context(), closed))
			require.Equal(t, fmt.Sprint(before.Currencies), fmt.Sprint(after.Currencies))
			require.True(t, after.Closed)

			// Every report agrees with the model.
			for _, p := range []Period{{}, closed.Period, {From: "2031-03-30", To: "2031-03-30"}, {From: "2031-03-26", To: "2031-04-30", KnownAt: known}} {
				m.compareTrialBalance(p)
				m.compareGrossSheet(p)
				m.compareJournal(p)
				for _, name := range []string{"@vat", "@world", m.names[3], m.names[4]} {
					m.compareStatement(name, p)
				}
			}
			m.compareMerged("@vat", time.Time{}, time.Time{})
			m.compareMerged("@fees", known.Add(-9*time.Hour), known.Add(30*time.Hour))
		})
	}
}

func (m *booksModel) open() {
	ctx := m.t.Context()
	m.n.set(func() { m.n.bank.ScanBudget = 37 })
	m.zone = ok[*time.Location](m.t)(time.LoadLocation("Europe/Berlin"))
	ok[Chart](m.t)(m.c.Books().SetTimeZone(ctx, m.zone.String()))
	ok[CompanyAccount](m.t)(openVAT(m.t, m.c))
	m.names = []string{"@world", "@fees", "@vat"}
	for i := range 12 {
		name := fmt.Sprintf("user-%d%s", i, []string{":wallet", ":promo", ""}[i%3])
		ok[Account](m.t)(m.c.OpenAccount(ctx, Opening{Name: name, Currency: "EUR"}))
		m.names = append(m.names, name)
	}
}

func (m *booksModel) pay(n int) {
	ctx := m.t.Context()
	for range n {
		m.now = m.now.Add(time.Duration(1+m.random.IntN(80)) * time.Minute)
		m.n.set(func() { m.n.bank.NowNs = m.now.UnixNano() })
		var parts []Part
		for range 1 + m.random.IntN(3) {
			pair := m.random.Perm(len(m.names))
			found := ok[[]Account](m.t)(m.c.FindAll(ctx, m.names[pair[0]], m.names[pair[1]]))
			parts = append(parts, Part{From: found[0], To: found[1], Amount: Units(1 + m.random.Uint64N(99)), Currency: "EUR"})
		}
		x := Transfer{From: parts[0].From, To: parts[0].To, Amount: parts[0].Amount, Currency: "EUR", And: parts[1:], Overdraw: m.random.IntN(3) > 0, Note: Note{Reference: "order"}}
		if m.random.IntN(2) == 0 {
			x.EffectiveDate = m.now.AddDate(0, 0, -1-m.random.IntN(5)).Format(time.DateOnly)
		}
		res, err := m.c.Transfer(ctx, x)
		if err != nil {
			require.Contains(m.t, []Reason{ReasonInsufficientFunds, ReasonPeriodLocked}, res.Reason, "%v", err)
		}
		for i := 0; err == nil && i < len(parts); i++ {
			amount, _ := strconv.ParseInt(parts[i].Amount.String(), 10, 64)
			p := modelPosting{res.Transfer.ID.String(), must(m.c.NameOf(ctx, parts[i].From)), cmp.Or(x.EffectiveDate, m.now.In(m.zone).Format(time.DateOnly)), m.now, amount}
			m.postings = append(m.postings, p, modelPosting{p.key, must(m.c.NameOf(ctx, parts[i].To)), p.date, p.at, -amount})
		}
	}
}

// split returns the postings before a period, and those in it.
func (m *booksModel) split(p Period) (before, during []modelPosting) {
	for _, x := range m.postings {
		switch {
		case p.To != "" && x.date > p.To, !p.KnownAt.IsZero() && x.at.After(p.KnownAt):
		case x.date < p.From:
			before = append(before, x)
		default:
			during = append(during, x)
		}
	}
	return before, during
}

// lines returns the opening balance, debits and credits of each report line. lineOf maps an account
// to its line.
func (m *booksModel) lines(p Period, lineOf func(account string) string) map[string][3]int64 {
	lines := map[string][3]int64{}
	before, during := m.split(p)
	for i, x := range slices.Concat(before, during) {
		l := lines[lineOf(x.account)]
		if i < len(before) {
			l[0] += x.amount
		} else {
			l[1], l[2] = l[1]+max(x.amount, 0), l[2]+max(-x.amount, 0)
		}
		lines[lineOf(x.account)] = l
	}
	maps.DeleteFunc(lines, func(name string, l [3]int64) bool { return name == "" || l == [3]int64{} })
	return lines
}

func linesIn(lines []TrialLine) map[string][3]int64 {
	got := map[string][3]int64{}
	for _, l := range lines {
		got[l.Name] = [3]int64{bigOf(minus(l.OpeningDebit, l.OpeningCredit)).Int64(), bigOf(l.Debits).Int64(), bigOf(l.Credits).Int64()}
	}
	return got
}

func (m *booksModel) compareTrialBalance(p Period) {
	for _, patterns := range [][]string{nil, {"*:wallet", "*:p*o"}} {
		groupOf := func(account string) string {
			switch {
			case account[0] == '@':
				return account
			case strings.HasSuffix(account, ":wallet"):
				return "*:wallet"
			case !strings.HasSuffix(account, ":promo"):
				return "other"
			case patterns == nil:
				return "*:promo"
			}
			return "*:p*o"
		}
		q := GroupQuery{Period: p, Groups: patterns, Group: "*:wallet", Limit: 3}
		report := ok[TrialBalance](m.t)(m.c.Books().TrialBalance(m.t.Context(), q.ReportQuery))
		require.Equal(m.t, m.lines(p, groupOf), linesIn(report.Currencies[1].Lines), "trial balance of %+v", p)

		// The pages of one group list each of its accounts once.
		var lines []TrialLine
		for first := true; first || q.After != ""; first = false {
			page := ok[GroupPage](m.t)(m.c.Books().GroupAccounts(m.t.Context(), q))
			lines, q.After = append(lines, page.Lines...), page.Next
		}
		want := m.lines(p, func(account string) string { return map[string]string{q.Group: account}[groupOf(account)] })
		require.Equal(m.t, want, linesIn(lines))
		require.Len(m.t, lines, len(want))
	}
}

func (m *booksModel) compareGrossSheet(p Period) {
	var owed, overdrawn int64
	for name, l := range m.lines(p, func(account string) string { return account }) {
		debt := l[0] + l[1] - l[2]
		if name[0] != '@' {
			owed += max(-debt, 0)
			overdrawn += max(debt, 0)
		}
	}
	q := BalanceSheetQuery{Period: p, Gross: true}
	got := ok[BalanceSheet](m.t)(m.c.Books().BalanceSheet(m.t.Context(), q)).Currencies[1]
	require.Equal(m.t, fmt.Sprint(owed), got.OwedGross, "%+v", p)
	require.Equal(m.t, fmt.Sprint(overdrawn), got.Overdrawn, "%+v", p)
	require.Equal(m.t, got.Assets.Total, got.Claims, "%+v", p)
}

func (m *booksModel) compareJournal(p Period) {
	var got []modelPosting
	for q := (JournalQuery{Period: p, Limit: 7}); ; {
		page := ok[JournalPage](m.t)(m.c.Books().Journal(m.t.Context(), q))
		for _, x := range page.Payments {
			for _, side := range x.Postings {
				if side.Currency == "EUR" && x.Reference == "order" {
					got = append(got, modelPosting{x.Key, side.Account, x.EffectiveDate, x.CommittedAt, bigOf(side.Amount).Int64()})
				}
			}
		}
		q = JournalQuery{After: page.Next, Limit: 7}
		if page.Next == "" {
			break
		}
	}
	// A commit's row may be written only after the next payment, and so later than its date.
	slices.SortStableFunc(got, func(a, b modelPosting) int { return a.at.Compare(b.at) })
	_, want := m.split(p)
	require.True(m.t, slices.EqualFunc(got, want, samePosting), "journal of %+v: got %v, want %v", p, got, want)
}

func samePosting(a, b modelPosting) bool {
	return a.key == b.key && a.account == b.account && a.date == b.date && a.amount == b.amount && a.at.Sub(b.at).Abs() < time.Second
}

// statement reads all pages, checks the running balance, and returns the net by payment, oldest first.
func (m *booksModel) statement(name string, o HistoryOptions) (keys []string, nets map[string]int64, last History) {
	a, nets := ok[Account](m.t)(m.c.Find(m.t.Context(), name)), map[string]int64{}
	o.Limit, o.Currency = 4, "EUR"
	for balance := ""; ; {
		last = ok[History](m.t)(m.c.History(m.t.Context(), a, o))
		for _, l := range last.Lines {
			// Each line has the balance from before the newer line above it.
			require.Equal(m.t, cmp.Or(balance, last.ClosingBalance, last.Balance), l.Balance, name)
			balance, nets[l.ID] = minus(l.Balance, l.Amount), nets[l.ID]+bigOf(l.Amount).Int64()
			keys = append(keys, l.ID)
		}
		o = HistoryOptions{Limit: 4, Cursor: last.Next}
		if last.Next == "" {
			// The lines lead back to the opening balance.
			if balance != "" {
				require.Equal(m.t, cmp.Or(last.OpeningBalance, "0"), balance, name)
			}
			slices.Reverse(keys)
			return slices.Compact(keys), nets, last
		}
	}
}

// netsOf returns the keys of an account's payments in posting order, the net amount that the
// account received in each payment, and the total.
func netsOf(name string, postings []modelPosting) (keys []string, nets map[string]int64, total int64) {
	nets = map[string]int64{}
	for _, x := range postings {
		if x.account == name {
			keys, nets[x.key], total = append(keys, x.key), nets[x.key]-x.amount, total-x.amount
		}
	}
	return slices.Compact(keys), nets, total
}

func (m *booksModel) compareStatement(name string, p Period) {
	p.To = cmp.Or(p.To, "2031-12-31")
	before, during := m.split(p)
	slices.SortStableFunc(during, func(a, b modelPosting) int { return cmp.Compare(a.date, b.date) })
	_, _, opening := netsOf(name, before)
	wantKeys, wantNets, change := netsOf(name, during)
	keys, nets, last := m.statement(name, HistoryOptions{Effective: p})
	require.Equal(m.t, wantKeys, keys, "%s in %+v", name, p)
	require.Equal(m.t, wantNets, nets, "%s in %+v", name, p)
	require.Equal(m.t, fmt.Sprint(opening), last.OpeningBalance, "%s in %+v", name, p)
	require.Equal(m.t, fmt.Sprint(opening+change), last.ClosingBalance, "%s in %+v", name, p)

	// The dated balance is the statement's closing balance.
	p.From = ""
	_, balances, err := m.c.Books().Balance(m.t.Context(), ok[Account](m.t)(m.c.Find(m.t.Context(), name)), p)
	require.NoError(m.t, err, "%s in %+v", name, p)
	require.Contains(m.t, balances, DatedBalance{"EUR", fmt.Sprint(opening + change)}, "%s in %+v", name, p)
}

func (m *booksModel) compareMerged(name string, from, to time.Time) {
	wantKeys, wantNets, _ := netsOf(name, slices.DeleteFunc(slices.Clone(m.postings), func(x modelPosting) bool {
		return x.at.Before(from) || !to.IsZero() && !x.at.Before(to)
	}))
	keys, nets, _ := m.statement(name, HistoryOptions{From: from, To: to})
	require.Equal(m.t, wantKeys, keys, "statement of %s", name)
	require.Equal(m.t, wantNets, nets, "statement of %s", name)
	require.GreaterOrEqual(m.t, len(keys), 3, "statement of %s", name)
}
