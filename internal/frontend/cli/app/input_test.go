package app_test

import (
	"strings"
	"testing"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

func TestErrorsShortenLongInput(t *testing.T) {
	c, long := clitest.NewBank(t), strings.Repeat("x", 60_000)
	for _, line := range []string{"LONG", "balance LONG", "balance @LONG", "balance 1 --at LONG", "balance 1 -o LONG", "balance 1 --LONG",
		"transfer 1 2 LONG", "transfer 1 2 3 --id LONG", "account open a --currency LONG", "history 1 --cursor LONG", "history 1 --limit LONG",
		"get-transfer LONG", "file-transfer LONG", "file-transfer " + clitest.NewFile(t, "long.csv", "1,2,"+long[:4000])} {
		if code, text := clitest.RunLine(t, c, strings.ReplaceAll(line, "LONG", long)); code == exit.OK || strings.Contains(text, long[:101]) {
			t.Errorf("%s: exit %d and %d bytes: %.300s; want a failure that quotes at most 100 bytes of the input", line, code, len(text), text)
		}
	}
}
