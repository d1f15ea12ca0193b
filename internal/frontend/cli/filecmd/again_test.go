package filecmd_test

import (
	"strings"
	"testing"

	"raftbank/lab/fixtures/clitest"
)

// TestRerunShowsAmountsInTheirCurrency runs a file in euros twice. The second run must format its
// amounts like the first.
func TestRerunShowsAmountsInTheirCurrency(t *testing.T) {
	c := clitest.NewBank(t)
	file := func(name, text string) string { return clitest.NewFile(t, name, text) }
	pay := file("pay.csv", "ann:eur,bob:eur,1.50\nann:eur,bob:eur,1000\n")
	for _, x := range []struct {
		line string
		want string // a substring of the output, with white space collapsed
	}{
		{"account open ann:eur --currency EUR", ""},
		{"account open bob:eur --currency EUR", ""},
		{"transfer @world ann:eur 50", ""},
		{"file-transfer " + pay + " --batch x -o jsonl", `"amount":"150","currency":"EUR"`},
		{"file-transfer " + pay + " --batch x -o jsonl", `"amount":"150","currency":"EUR"`},
		{"file-transfer " + pay + " --batch x -o table", "insufficient funds, 48.50 EUR available"},
		{"file-transfer " + pay + " --batch x", "when only 48.50 EUR was available"},
		{"file-transfer " + file("other.csv", "ann:eur,bob:eur,150\n") + " --batch x", "was ann:eur -> bob:eur: 1.50 EUR, committed on 2023-11-14 at 22:13 UTC; now it is ann:eur -> bob:eur: 150.00 EUR"},
		{"account set 7 --state frozen", "frozen"},
		{"account import " + file("book.csv", "7,,5000\nzed:eur,EUR,5\n"), "accounts deposits elapsed_ms 2 1"},
		{"balance zed:eur -o table", "balance 5.00"},
	} {
		if _, text := clitest.RunLine(t, c, x.line); !strings.Contains(strings.Join(strings.Fields(text), " "), x.want) {
			t.Errorf("%s: want %q:\n%s", x.line, x.want, text)
		}
	}
}
