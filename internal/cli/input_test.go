package cli

import (
	"strings"
	"testing"

	"raftbank/internal/shard"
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
		if code, text := runLine(t, c, strings.ReplaceAll(line, "LONG", long)); code == exitOK || strings.Contains(text, long[:101]) {
			t.Errorf("%s: exit %d and %d bytes: %.300s", line, code, len(text), text)
		}
	}
}
