//go:build compat

package compat

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestCorpus checks that every ordinary file that a release paid is still paid in the same way, unless
// testdata/corpus/exceptions.txt says otherwise. Some need namedColumns.
// After adding a file, run this for the last release:
//
//	go test -tags compat ./lab/suites/compat -run TestRecord/corpus -record COMMIT
//
// The files in payments name their payers, and those in payees are paid with --from. The file
// accounts/NAME.csv opens NAME-1:eur and NAME-2:eur.
func TestCorpus(t *testing.T) {
	t.Parallel()
	b := corpusBank(t, current)
	for name := range namedColumns {
		out := b.run("file-transfer", "--dry-run", "--from", "shop:eur", name)
		require.Equal(t, 2, out.Code, "%s needs no --columns", name)
	}
	now, exceptions := b.payCorpus(), corpusExceptions(t)
	require.Len(t, readScript(t, lastRelease(t).file("corpus.txt")), len(now), "record the last release's corpus again")
	differs := map[string]bool{}
	for _, r := range releases(t) {
		for _, file := range readScript(t, r.file("corpus.txt")) {
			i := slices.IndexFunc(now, func(s step) bool { return s.text == file.text })
			require.NotEqual(t, -1, i, "%s is missing from the corpus", file.text)
			if len(file.facts) == 0 || slices.Equal(file.facts, now[i].facts) {
				continue
			}
			differs[file.text] = true
			if want, ok := exceptions[file.text]; !ok || !slices.Equal(want, now[i].facts) {
				t.Errorf("%s: %s paid %q, but this version pays %q", file.text, r, file.facts, now[i].facts)
			}
		}
	}
	for name := range exceptions {
		if !differs[name] {
			t.Errorf("%s needs no exception", name)
		}
	}
}

// corpusExceptions returns what is paid now for the files that a release paid differently. It checks
// that the upgrade notes mention each.
func corpusExceptions(t *testing.T) map[string][]string {
	notes := readUpgradeNotes(t)
	all := map[string][]string{}
	for _, s := range readScript(t, "testdata/corpus/exceptions.txt") {
		if strings.HasPrefix(s.text, "#") {
			continue
		}
		name, phrase, _ := strings.Cut(s.text, ": ")
		if phrase == "" || !strings.Contains(notes, phrase) {
			t.Errorf("%s: the upgrade notes do not say %q", name, phrase)
		}
		all[name] = s.facts
	}
	return all
}

// corpusBank starts a bank with the accounts and the time zone of the corpus, as far as a release
// has those features.
func corpusBank(t *testing.T, p programs) *bank {
	b := newBank(t, p)
	must(t, os.CopyFS(b.dir, os.DirFS("testdata/corpus")))
	b.startForCorpus()
	return b
}

func (b *bank) startForCorpus() {
	b.do("start")
	b.run("account", "import", "customers.csv")
	b.run("books", "zone", "Europe/Berlin")
}

// namedColumns are the upgrade step for the files whose other columns 0.11.0 guessed or ignored.
var namedColumns = map[string]string{
	"payees/amount-fee-payout.csv":  "amount=D,ignore=B,ignore=C",
	"payees/base-bonus-total.csv":   "amount=D,ignore=B,ignore=C",
	"payees/foreign-invoices.csv":   "ignore=B,ignore=C,ignore=D",
	"payees/instalments.csv":        "ignore=C",
	"payees/leave-balance.csv":      "ignore=C",
	"payees/one-direction.csv":      "ignore=C",
	"payees/order-price.csv":        "amount=D,ignore=B,ignore=C",
	"payees/payment-newbalance.csv": "ignore=B,ignore=D",
	"payees/payout.csv":             "ignore=B,ignore=C,ignore=D",
	"payees/payroll.csv":            "ignore=C,ignore=E",
	"payees/quantity-total.csv":     "amount=D,ignore=B,ignore=C",
	"payees/template.csv":           "ignore=E",
	"payments/both-directions.csv":  "ignore=D",
	"payments/cr-dr.csv":            "from=B,to=A",
	"payments/dr-cr.csv":            "from=C,to=D,ignore=B",
	"payments/fee.csv":              "ignore=D",
	"payments/german.csv":           "effective_date=", // its dates are past
	"payments/posting-date.csv":     "amount=D,reference=E",
	"payments/running-balance.csv":  "ignore=F",
}

// corpusFlags returns the flags with which a file of the corpus is paid and reversed.
func (b *bank) corpusFlags(name string) []string {
	flags := []string{"--batch", path.Base(name)}
	if columns := namedColumns[name]; columns != "" && b.programs == current {
		flags = append(flags, "--columns", columns)
	}
	if path.Dir(name) == "payees" {
		flags = append(flags, "--from", "shop:eur")
	}
	return flags
}

// payCorpus runs every file, and returns what each has paid.
func (b *bank) payCorpus() (all script) {
	names, err := fs.Glob(os.DirFS("testdata/corpus"), "*/*")
	must(b.t, err)
	for _, name := range names {
		run := b.payFile
		if path.Dir(name) == "accounts" {
			run = b.importFile
		}
		all = append(all, step{text: name, facts: run(name)})
	}
	return all
}

func (b *bank) payFile(name string) (paid []string) {
	// Many files have the same payments.
	command := append([]string{"file-transfer", name, "--again", "-o", "jsonl"}, b.corpusFlags(name)...)
	out := b.run(command...)
	for line := range strings.Lines(out.Out) {
		var p struct {
			Outcome, From, To, Amount, Currency string
			Day                                 string `json:"effective_date"`
		}
		must(b.t, json.Unmarshal([]byte(line), &p))
		if p.Outcome == "committed" {
			paid = append(paid, strings.TrimSpace(fmt.Sprintln(p.From, "->", p.To, p.Amount, p.Currency, p.Day)))
		}
	}
	slices.Sort(paid)
	return paid
}

func (b *bank) importFile(name string) (opened []string) {
	if b.run("account", "import", name).Code != 0 {
		return nil
	}
	for _, suffix := range []string{"-1:eur", "-2:eur"} {
		var a struct {
			Balance, State string
			CreditLine     string `json:"credit_line"`
		}
		account := strings.TrimSuffix(path.Base(name), ".csv") + suffix
		b.ask(&a, "balance", account)
		opened = append(opened, fmt.Sprintf("%s %+v", account, a))
	}
	return opened
}
