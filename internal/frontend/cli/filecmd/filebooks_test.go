package filecmd_test

import (
	"encoding/csv"
	"flag"
	"fmt"
	"maps"
	"math/big"
	"math/rand/v2"
	"os/exec"
	"strings"
	"testing"
	"time"

	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/skip"
)

var bookEntries = flag.Int("book-entries", 200, "how many entries TestCorrectedImportEqualsHledger generates")

// generatedBooks is three years of a company's entries.
type generatedBooks struct {
	wrong, corrected string // payment files
	journal          string // the corrected entries, for hledger
}

func generateBooks(entries int) generatedBooks {
	random := rand.New(rand.NewPCG(1, uint64(entries)))
	pairs := [][2]string{{"@bank", "@sales"}, {"@sales", "@vat"}, {"@rent", "@payable"}, {"@payable", "@bank"}, {"@bank", "@capital"},
		{"@bank", "ana:eur"}, {"ana:eur", "@sales"}}
	var wrong, corrected, journal strings.Builder
	for i := range entries {
		pair, cents, currency := pairs[random.IntN(len(pairs))], 1+random.IntN(200_000), "EUR"
		if app.IsCompanyName(pair[0]) && app.IsCompanyName(pair[1]) && random.IntN(4) == 0 {
			currency = "USD"
		}
		day := time.Date(2021, 1, 1+i*3*365/entries, 0, 0, 0, 0, time.UTC)
		amount := func() string { return fmt.Sprintf("%d.%02d %s", cents/100, cents%100, currency) }
		line := func() string {
			return strings.Join([]string{pair[0], pair[1], amount(), day.Format(time.DateOnly)}, ",") + "\n"
		}
		corrected.WriteString(line())
		fmt.Fprintf(&journal, "%s\n  %s  %s\n  %s\n", day.Format(time.DateOnly), pair[0], amount(), pair[1])
		switch random.IntN(10) {
		case 0:
			cents *= 10
		case 1:
			day = day.AddDate(0, 1, 0)
		case 2:
			pair = [2]string{pair[1], pair[0]}
		case 3:
			wrong.WriteString(line())
		case 4:
			continue
		}
		wrong.WriteString(line())
	}
	return generatedBooks{datedHeader + wrong.String(), datedHeader + corrected.String(), journal.String()}
}

// monthEnds has the balances that are not zero, by month, account and currency. Debits are positive.
type monthEnds map[string]string

func (m monthEnds) add(t *testing.T, key, debit, credit string) {
	d, ok := new(big.Rat).SetString(debit)
	c, alsoOK := new(big.Rat).SetString(credit)
	if !ok || !alsoOK {
		t.Fatalf("%s: invalid amounts %q and %q", key, debit, credit)
	}
	if d.Cmp(c) != 0 {
		m[key] = d.Sub(d, c).FloatString(2)
	}
}

func TestCorrectedImportEqualsHledger(t *testing.T) {
	skip.Slow(t)
	if _, err := exec.LookPath("hledger"); err != nil || testing.Short() {
		t.Skip("needs hledger, and starts real servers")
	}
	t.Parallel()
	c, _ := clitest.TwoClusters(t)
	b, books := clitest.Teller{T: t, Bank: c}, generateBooks(*bookEntries)
	b.Want(exit.OK, "account import "+b.File("name,type,refundable\n@bank,asset,\n@sales,revenue,\n@vat,liability,true\n@rent,expense,\n@payable,liability,false\n@capital,equity,\n"))
	b.Want(exit.OK, "account open ana:eur --currency EUR --credit-line 1000000000")
	wrong := b.File(books.wrong) + " --batch wrong"
	b.Want(exit.OK, "file-transfer --fail-on-abort "+wrong)
	b.Want(exit.OK, "reverse --file "+wrong)
	b.Want(exit.OK, "reverse -o json --file "+wrong, `"reversed":{"lines":0}`)
	b.Want(exit.OK, "file-transfer --fail-on-abort --batch corrected --again "+b.File(books.corrected))

	hledger := func(journal, args string) string {
		out, err := exec.Command("hledger", append(strings.Fields(args), "-f", clitest.NewFile(t, "books.journal", journal))...).CombinedOutput()
		if err != nil {
			t.Fatalf("hledger %s: %v\n%s", args, err, out)
		}
		return string(out)
	}
	table := func(text string) [][]string {
		rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
		if err != nil || len(rows) < 2 {
			t.Fatalf("want CSV with a header and at least one row, got error %v:\n%s", err, text)
		}
		return rows
	}
	hledger(clitest.MustRun(t, c, "books", "journal", "-o", "hledger"), "check -s")
	got, want := monthEnds{}, monthEnds{}
	theirs := table(hledger(books.journal, "balance --monthly --historical --no-total --layout=bare -b 2021-01 -e 2024-02 -O csv"))
	for i := range 37 { // a mistake can move an entry into the month after the last
		month := time.Date(2021, time.Month(1+i), 1, 0, 0, 0, 0, time.UTC).Format("2006-01")
		for _, row := range theirs[1:] {
			want.add(t, month+" "+row[0]+" "+row[1], row[2+i], "0")
		}
		for _, row := range table(clitest.MustRun(t, c, "books", "trial-balance", "--month", month, "-o", "csv"))[1:] {
			if currency, kind, name := row[0], row[2], row[3]; currency != "" && (kind == "company" || kind == "group") {
				got.add(t, month+" "+strings.Replace(name, "*", "ana", 1)+" "+currency, row[8], row[9])
			}
		}
	}
	if !maps.Equal(got, want) {
		t.Errorf("raftbank has\n%v\nbut hledger has\n%v", got, want)
	}
}
