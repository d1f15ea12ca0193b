package lists

import (
	"encoding/csv"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
)

var booksFormat = Format{Zone: time.UTC, Places: func(c client.Currency) int { return map[client.Currency]int{"EUR": 2, "KWD": 3, "E5": 1}[c] }}

func wantTable(t *testing.T, l List, rows []Row, want string) {
	t.Helper()
	got := "\n"
	for _, row := range rows {
		got += strings.Join(l.HTTP.Cells(row), ",") + "\n"
	}
	if got != want {
		t.Errorf("got%swant%s", got, want)
	}
}

func TestRowsOfReports(t *testing.T) {
	sums := func(debits, credits string) client.TrialSums {
		return client.TrialSums{OpeningDebit: "0", OpeningCredit: "0", Debits: debits, Credits: credits, ClosingDebit: debits, ClosingCredit: credits}
	}
	trial := client.TrialBalance{Currencies: []client.TrialCurrency{{Currency: "EUR", Total: sums("1000", "1000"), Lines: []client.TrialLine{
		{Name: "@world", Kind: client.LineCompany, Type: client.Asset, Currency: "EUR", TrialSums: sums("1000", "0")},
		{Name: "*:wallet", Kind: client.LineGroup, Type: client.Liability, Currency: "EUR", TrialSums: sums("0", "750")},
		{Name: "@fees", Kind: client.LineCompany, Type: client.Revenue, Currency: "EUR", TrialSums: sums("0", "250")},
	}}},
		ReportHead: client.ReportHead{From: "2026-03-01", To: "2026-03-31", Closed: true, KnownAt: time.Date(2026, 4, 2, 9, 0, 0, 1, time.UTC)}}
	wantTable(t, TrialBalance, booksFormat.TrialBalance(&trial), `
EUR,asset,company,@world,0.00,0.00,10.00,0.00,10.00,0.00,2026-03-01,2026-03-31,true,2026-04-02T09:00:00.000000001Z
EUR,liability,group,*:wallet,0.00,0.00,0.00,7.50,0.00,7.50,2026-03-01,2026-03-31,true,2026-04-02T09:00:00.000000001Z
EUR,revenue,company,@fees,0.00,0.00,0.00,2.50,0.00,2.50,2026-03-01,2026-03-31,true,2026-04-02T09:00:00.000000001Z
EUR,,total,Total,0.00,0.00,10.00,10.00,10.00,10.00,2026-03-01,2026-03-31,true,2026-04-02T09:00:00.000000001Z
`)
	wantTable(t, IncomeStatement, booksFormat.IncomeStatement(new(trial.IncomeStatement())), `
EUR,revenue,company,@fees,2.50,2026-03-01,2026-03-31,true,2026-04-02T09:00:00.000000001Z
EUR,revenue,total,Total revenue,2.50,2026-03-01,2026-03-31,true,2026-04-02T09:00:00.000000001Z
EUR,expenses,total,Total expenses,0.00,2026-03-01,2026-03-31,true,2026-04-02T09:00:00.000000001Z
EUR,net_income,total,Net income,2.50,2026-03-01,2026-03-31,true,2026-04-02T09:00:00.000000001Z
`)
	wantTable(t, BalanceSheet, booksFormat.BalanceSheet(new(trial.BalanceSheet())), `
EUR,assets,company,@world,10.00,,2026-03-31,true,2026-04-02T09:00:00.000000001Z
EUR,assets,total,Total assets,10.00,,2026-03-31,true,2026-04-02T09:00:00.000000001Z
EUR,liabilities,group,*:wallet,7.50,,2026-03-31,true,2026-04-02T09:00:00.000000001Z
EUR,liabilities,total,Total liabilities,7.50,,2026-03-31,true,2026-04-02T09:00:00.000000001Z
EUR,equity,earnings,retained earnings,2.50,,2026-03-31,true,2026-04-02T09:00:00.000000001Z
EUR,equity,total,Total equity,2.50,,2026-03-31,true,2026-04-02T09:00:00.000000001Z
EUR,claims,total,Total liabilities and equity,10.00,,2026-03-31,true,2026-04-02T09:00:00.000000001Z
`)
}

// journalPayment returns a payment from the customer ana.
func journalPayment(id, reference, to string, toType client.AccountType, currency client.Currency) client.JournalPayment {
	return client.JournalPayment{ID: id, Key: "K", EffectiveDate: "2026-03-01", CommittedAt: time.Date(2026, 4, 2, 9, 0, 0, 0, time.UTC), Reference: reference,
		Postings: []client.Posting{{Account: "ana", Type: client.Liability, Amount: "1000", Currency: currency}, {Account: to, Type: toType, Amount: "-1000", Currency: currency}}}
}

func TestRowsOfAJournal(t *testing.T) {
	p := journalPayment("a", "March", "@vat", client.Liability, "EUR")
	p.Overdraw = true
	p.Forced = true
	p.Actor = client.Actor{By: "ann", Via: "web"}
	wantTable(t, Journal, booksFormat.Postings(&p), `
a,K,2026-03-01,2026-04-02T09:00:00.000000000Z,ana,liability,10.00,EUR,March,,true,,,true,ann,web,
a,K,2026-03-01,2026-04-02T09:00:00.000000000Z,@vat,liability,-10.00,EUR,March,,true,,,true,ann,web,
`)
}

func TestHledgerReadsTheJournal(t *testing.T) {
	if _, err := exec.LookPath("hledger"); err != nil {
		t.Skip("hledger is not installed")
	}
	opening := journalPayment("", "", "@old", client.Unclassified, "")
	opening.Key = ""
	opening.Metadata = map[string]string{"room": "12", "date": "a, date:2020-01-01\n[2020-13-01]"}
	var journal strings.Builder
	w := booksFormat.Hledger(&journal, nil)
	for _, payments := range [][]client.JournalPayment{nil, {
		opening,
		journalPayment("a,date:2020-01-01", "x\n    assets:world  5 EUR\r\ninclude y", "@fees", client.Revenue, "EUR"),
		journalPayment("b", "* (1) a; date:2020-01-01 | b", "@customers:ana", client.Liability, "KWD"),
	}, {
		journalPayment("c", "! (", "@world", client.Asset, "E5"),
		journalPayment("d", "", "@rent", client.Expense, "JPY"),
		journalPayment("e", "Müller", "@capital", client.Equity, "EUR"),
	}} {
		if err := w.WritePage(&client.JournalPage{From: "2026-01-01", To: "2026-12-31", TimeZone: "UTC", Payments: payments}); err != nil {
			t.Fatal(err)
		}
	}
	hledger := func(args ...string) string {
		cmd := exec.Command("hledger", append([]string{"-f", "-"}, args...)...)
		cmd.Stdin, cmd.Env = strings.NewReader(journal.String()), append(os.Environ(), "LC_ALL=C.UTF-8")
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("hledger %v: %v\n%s\n%s", args, err, out, &journal)
		}
		return string(out)
	}
	hledger("check", "--strict")
	if got := hledger("tags", "metadata", "--values"); got != `date=a\x2c date:2020-01-01\n[2020-13-01]`+"\nroom=12\n" {
		t.Errorf("hledger reads the metadata as:\n%s", got)
	}
	records, err := csv.NewReader(strings.NewReader(hledger("register", "-O", "csv", "not:liabilities:customers:"))).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	got := "\n"
	for _, r := range records[1:] {
		got += strings.Join([]string{r[1], r[3], r[4], r[5]}, " ~ ") + "\n"
	}
	const want = `
2026-03-01 ~ opening balances ~ unclassified:old ~ -1000
2026-03-01 ~ x\n    assets:world  5 EUR\r\ninclude y ~ revenues:fees ~ -10.00 EUR
2026-03-01 ~ * (1) a, date:2020-01-01 / b ~ liabilities:@customers:ana ~ -1.000 KWD
2026-03-01 ~ ! ( ~ assets:world ~ -100.0 "E5"
2026-03-01 ~ d ~ expenses:rent ~ -1000 JPY
2026-03-01 ~ Müller ~ equity:capital ~ -10.00 EUR
`
	if got != want {
		t.Errorf("hledger read%swant%s", got, want)
	}
	if got := hledger("tags"); strings.Contains(got, "date") || !strings.Contains(got, "id\nkey\n") {
		t.Errorf("hledger found the tags\n%s", got)
	}
	if got := hledger("incomestatement", "cur:EUR", "-O", "csv"); !strings.Contains(got, `"Net:","10.00 EUR"`) {
		t.Errorf("the income statement is\n%s", got)
	}
}

func TestHledgerNamesHaveOneRootAndStayDistinct(t *testing.T) {
	names := newHledgerAccounts([]client.CompanyAccount{{Name: "@fees", Type: client.Revenue}})
	for _, c := range [][3]string{
		{"@revenue:usage", "revenue", "revenues:usage"},
		{"@assets:bank:main", "asset", "assets:bank:main"},
		{"@expense:fees", "expense", "expenses:fees"},
		{"@expense:prepaid", "asset", "assets:expense:prepaid"},
		{"@income:fees", "revenue", "revenues:@income:fees"},
		{"@fees", "revenue", "revenues:fees"},
		{"@liabilities:customers:ana", "liability", "liabilities:@liabilities:customers:ana"},
	} {
		if got := names.name(c[0], client.AccountType(c[1])); got != c[2] {
			t.Errorf("%s of type %s is %s, want %s", c[0], c[1], got, c[2])
		}
	}
}

func TestLoansDoNotTakeACompanyAccountsName(t *testing.T) {
	names := newHledgerAccounts([]client.CompanyAccount{{Name: "@customers:ana", Type: client.Asset}})
	require.Equal(t, "assets:customers:ana", names.name("@customers:ana", client.Asset))
	require.Equal(t, "assets:customer accounts:ana", names.name("ana", client.Asset))
	require.Equal(t, "assets:customers:ben", names.name("ben", client.Asset))
}
