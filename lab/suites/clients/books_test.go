//go:build clients

package clients

import (
	"encoding/csv"
	"encoding/json"
	"maps"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"raftbank/client"
)

// figures are a period's trial balance and net income, in cents. Lines have raftbank's names.
type figures struct {
	Lines     map[string]trialLine `json:"lines"`
	NetIncome int64                `json:"net_income"`
}

// trialLine has a negative Closing for a credit balance.
type trialLine struct{ Debits, Credits, Closing int64 }

// period has both of its days. An empty To is today.
type period struct{ From, To string }

// TestBooks runs examples/books, and compares three sources of its reports: raftbank, hledger with
// the exported journal, and the example's own arithmetic.
func TestBooks(t *testing.T) {
	t.Parallel()
	b := startEmptyBank(t, builtProgram(t))
	w := example(t, "books")
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(w.dir, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	out := w.run(t, "python3", "story.py", b.url, "--export", ".")
	t.Log(out)
	if again := w.run(t, "python3", "story.py", b.url, "--export", "again"); again != out {
		t.Errorf("a second run printed something else:\n%s", again)
	}
	w.run(t, "hledger", "-f", "books.journal", "check", "--strict")

	var expected []struct {
		period
		figures
	}
	if err := json.Unmarshal([]byte(read("expected.json")), &expected); err != nil || len(expected) != 3 {
		t.Fatalf("expected.json has %d periods, want 3: %v", len(expected), err)
	}
	for _, want := range expected {
		ours, ourIncome := raftbankReports(t, b, want.period)
		theirs, theirIncome := hledgerReports(t, w, want.period)
		for source, got := range map[string]figures{"raftbank": ours, "hledger": theirs} {
			if len(got.Lines) == 0 || !maps.Equal(got.Lines, want.Lines) || got.NetIncome != want.NetIncome {
				t.Errorf("%v: %s reports\n%v\nbut the example expects\n%v", want.period, source, got, want.figures)
			}
		}
		if len(ourIncome) == 0 || !maps.Equal(ourIncome, theirIncome) {
			t.Errorf("%v: raftbank's income statement is\n%v\nbut hledger's is\n%v", want.period, ourIncome, theirIncome)
		}
	}
}

// startEmptyBank runs a temporary bank. It has three clusters, so that its reports must merge their
// shares of the company accounts.
func startEmptyBank(t *testing.T, program string) bank {
	t.Helper()
	cmd := exec.Command(program, "start", "--temporary", "--empty", "--clusters", "3")
	cmd.Stderr = t.Output()
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = cmd.Process.Signal(syscall.SIGTERM), cmd.Wait() })
	var ready struct{ URL string }
	if err := json.NewDecoder(out).Decode(&ready); err != nil {
		t.Fatal(err)
	}
	return bank{url: ready.URL}
}

// raftbankReports also returns the lines of the income statement, by section and name.
func raftbankReports(t *testing.T, b bank, p period) (figures, map[string]int64) {
	t.Helper()
	query := url.Values{"from": {p.From}}
	if p.To != "" {
		query.Set("to", p.To)
	}
	var trial client.TrialBalance
	var statement client.IncomeStatement
	for name, report := range map[string]any{"trial-balance": &trial, "income-statement": &statement} {
		if err := json.Unmarshal([]byte(b.must(t, "GET", "/v1/books/"+name+"?"+query.Encode(), "")), report); err != nil {
			t.Fatal(err)
		}
	}
	if len(trial.Currencies) != 1 || len(statement.Currencies) != 1 {
		t.Fatalf("want only euros, got %+v and %+v", trial, statement)
	}
	earned := statement.Currencies[0]
	f, income := figures{map[string]trialLine{}, number(t, earned.NetIncome)}, map[string]int64{}
	for _, l := range trial.Currencies[0].Lines {
		f.Lines[l.Name] = trialLine{number(t, l.Debits), number(t, l.Credits), number(t, l.ClosingDebit) - number(t, l.ClosingCredit)}
	}
	for name, section := range map[string]client.ReportSection{"Revenues": earned.Revenue, "Expenses": earned.Expenses} {
		income[name+" total"] = number(t, section.Total)
		for _, l := range section.Lines {
			income[name+" "+l.Name] = number(t, l.Amount)
		}
	}
	return f, income
}

// hledgerReports is raftbankReports for the exported journal. hledger does all the adding up.
func hledgerReports(t *testing.T, w workspace, p period) (figures, map[string]int64) {
	t.Helper()
	// The alias groups customers as raftbank does.
	common := []string{"-f", "books.journal", "-O", "csv", "--alias", "/^liabilities:customers:[^:]+:/=liabilities:*:", "--begin", p.From}
	if last, err := time.Parse(time.DateOnly, p.To); err == nil {
		common = append(common, "--end", last.AddDate(0, 0, 1).Format(time.DateOnly)) // which hledger excludes
	}
	rows := func(args ...string) [][]string {
		out, err := w.try(t.Context(), slices.Concat([]string{"hledger"}, args, common)...)
		if err != nil {
			t.Fatal(err)
		}
		all, err := csv.NewReader(strings.NewReader(out)).ReadAll()
		if err != nil || len(all) < 2 {
			t.Fatalf("hledger %v: %v\n%s", args, err, out)
		}
		return all[1:]
	}
	f, income := figures{Lines: map[string]trialLine{}}, map[string]int64{}
	column := func(query string, set func(l *trialLine, amount int64)) {
		for _, row := range rows("balance", "--no-total", query) {
			l := f.Lines[raftbankName(row[0])]
			set(&l, cents(t, row[1]))
			f.Lines[raftbankName(row[0])] = l
		}
	}
	column("amt:>+0", func(l *trialLine, amount int64) { l.Debits = amount })
	column("amt:<+0", func(l *trialLine, amount int64) { l.Credits = -amount })
	column("--historical", func(l *trialLine, amount int64) { l.Closing = amount })

	section := ""
	for _, row := range rows("incomestatement")[1:] {
		switch name := row[0]; {
		case name == "Revenues" || name == "Expenses":
			section = name
		case name == "Net:":
			f.NetIncome = cents(t, row[1])
		case strings.HasPrefix(strings.ToLower(name), "total"): // its spelling depends on the version
			income[section+" total"] = cents(t, row[1])
		default:
			income[section+" "+raftbankName(name)] = cents(t, row[1])
		}
	}
	return f, income
}

// raftbankName turns assets:bank:main into @bank:main, and liabilities:*:wallet into *:wallet.
func raftbankName(account string) string {
	root, name, _ := strings.Cut(account, ":")
	if root == "revenues" || root == "expenses" { // the example's names begin with their type
		return "@" + strings.TrimSuffix(root, "s") + ":" + name
	}
	if strings.HasPrefix(name, "*") {
		return name
	}
	return "@" + name
}

// cents reads an amount such as "-12.50 EUR".
func cents(t *testing.T, amount string) int64 {
	t.Helper()
	whole, fraction, _ := strings.Cut(strings.TrimSuffix(amount, " EUR"), ".")
	if len(fraction) != 2 && amount != "0" {
		t.Fatalf("%q is not an amount in euros", amount)
	}
	return number(t, whole+fraction)
}

func number(t *testing.T, text string) int64 {
	t.Helper()
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	return n
}
