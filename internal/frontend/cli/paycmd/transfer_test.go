package paycmd_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// TestRetryByKeyMatchesTheTextID retries a payment under the 26-character key of its text id. The
// retry must return the original outcome, not an id conflict.
func TestRetryByKeyMatchesTheTextID(t *testing.T) {
	c := clitest.NewBank(t)
	for word, to := range map[string]string{"pay-1": "4", "pay-2": "1004"} {
		id, err := client.TransferID(word)
		if err != nil {
			t.Fatal(err)
		}
		for _, form := range []string{word, id.String()} {
			if code, text := clitest.RunLine(t, c, "transfer 3 "+to+" 1 --id "+form); code != exit.OK {
				t.Errorf("--id %s: exit %d; want success\n%s", form, code, text)
			}
		}
		if code, text := clitest.RunLine(t, c, "transfer 3 "+to+" 2 --id "+id.String()); code != exit.Refused {
			t.Errorf("another payment under the id: exit %d; want a refusal\n%s", code, text)
		}
	}
	if b, err := c.Balance(t.Context(), 3); err != nil || b.Balance != "8" {
		t.Errorf("balance %s, %v; want 8", b.Balance, err)
	}
}

func TestRetryIsShownAsAlreadyCommitted(t *testing.T) {
	b := clitest.NewMemBank(t)
	args := []string{"transfer", "1", "2", "3", "--id", clitest.SampleID, "-o", "table"}
	clitest.Run(b, "", nil, args...)
	if code, out, _ := clitest.Run(b, "", nil, args...); code != exit.OK || out != "  already COMMITTED at 2026-05-03 16:03, this request moved no money\n" {
		t.Errorf("exit %d; want success and only the line that says already COMMITTED: %s", code, out)
	}
	today := &app.App{Now: func() time.Time { return clitest.BankTime.Add(time.Hour) }}
	if got := today.ClockText(clitest.BankTime.UnixNano()); got != "16:03:07" {
		t.Errorf("today at %s; want 16:03:07", got)
	}
}

func TestIntraShardRefusalIsNotShownAsAVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for to, want := range map[string]string{"2": "refused: insufficient_funds", "1002": "voted NO: insufficient_funds"} {
			if _, out, _ := clitest.Run(clitest.NewMemBank(t), "", nil, "transfer", "1", to, "99", "-o", "json"); !strings.Contains(out, want) {
				t.Errorf("to %s: no %q in %s", to, want, out)
			}
		}
		if _, out, _ := clitest.Run(clitest.NewMemBank(t, clitest.Timed), "", nil, "transfer", "1", "1002", "99", "-o", "table"); !strings.Contains(out, "C1 voted NO after 2.1 ms") {
			t.Errorf("between shards; want the NO vote of C1 after 2.1 ms:\n%s", out)
		}
	})
}
