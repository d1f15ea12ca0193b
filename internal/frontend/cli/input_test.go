package cli

import (
	"strings"
	"testing"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
)

// A bank that was founded with a code that raftbank 0.2.0 did not know counts it in whole units.
func TestFoundingCurrencyKeepsItsDigits(t *testing.T) {
	ves, _ := shard.ParseCurrency("VES")
	if got := digitsOf(&shard.Topology{Currency: ves}, "VES"); got != 0 {
		t.Errorf("without [decimals]: %d digits, want 0", got)
	}
	if got := digitsOf(&shard.Topology{Currency: ves, Decimals: []shard.Decimals{{Currency: ves, Digits: 2}}}, "VES"); got != 2 {
		t.Errorf("with [decimals]: %d digits, want 2", got)
	}
}

func TestErrorsShortenLongInput(t *testing.T) {
	c, long := newBank(t), strings.Repeat("x", 60_000)
	for _, line := range []string{"LONG", "balance LONG", "balance @LONG", "balance 1 --at LONG", "balance 1 -o LONG", "balance 1 --LONG",
		"transfer 1 2 LONG", "transfer 1 2 3 --id LONG", "account open a --currency LONG", "history 1 --cursor LONG", "history 1 --limit LONG",
		"get-transfer LONG", "file-transfer LONG", "file-transfer " + newFile(t, "long.csv", "1,2,"+long[:4000])} {
		if code, text := runLine(t, c, strings.ReplaceAll(line, "LONG", long)); code == exit.OK || strings.Contains(text, long[:101]) {
			t.Errorf("%s: exit %d and %d bytes: %.300s; want a failure that quotes at most 100 bytes of the input", line, code, len(text), text)
		}
	}
}

// A line whose account does not exist is refused on its own, and is paid at most once afterwards.
func TestFileWithMissingAccounts(t *testing.T) {
	c := newBank(t)
	file := newFile(t, "may.csv", "@world,ann:eur,10\nann:eur,bob:eur,1.50\n@nobody,ann:eur,2\nann:eur,@fees,3\n")
	rejected := file + ".rejected"
	for _, x := range []struct {
		line string
		code int
		want string
	}{
		{"account open ann:eur --currency EUR", 0, ""},
		{"file-transfer " + newFile(t, "bad.csv", "ann:eur,@fees,1\nann:eur,99999999999999999999999,1\n"), 2, "bad.csv:2: invalid account name"},
		{"file-transfer " + file + " --fail-on-abort", 3, "may.csv:2: ann:eur -> bob:eur: 1.50: there is no account bob:eur"},
		{"balance ann:eur -o table", 0, "balance 7.00"},
		{"file-transfer " + file + " --batch may.csv -o jsonl", 0, `"from":"ann:eur","to":"bob:eur","amount":"150"`},
		{"account open bob:eur --currency EUR", 0, ""},
		{"file-transfer " + file + " --batch may.csv --rejected " + rejected, 0, "2 already done, 1 previously refused"},
		{"balance ann:eur -o table", 0, "balance 7.00"},
		{"file-transfer " + rejected + " --batch may.csv-again", 0, "company account @nobody does not exist"},
		{"file-transfer " + rejected + " --batch may.csv-again", 0, "1 already done"},
		{"file-transfer " + file + " --batch may.csv", 0, "3 already done"},
		{"balance ann:eur -o table", 0, "balance 5.50"},
		{"file-transfer " + newFile(t, "may.csv", "@world,anne:eur,10\n") + " --batch may.csv", 2, "may.csv:1: was @world -> ann:eur"},
	} {
		if code, text := runLine(t, c, x.line); code != x.code || !strings.Contains(text, x.want) {
			t.Fatalf("%s: exit %d, want %d and %q\n%s", x.line, code, x.code, x.want, text)
		}
	}
}
