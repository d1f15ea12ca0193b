package filecmd_test

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/skip"
)

// drawLines generates a payment file with few accounts, so that many lines depend on each other.
func drawLines(t *rapid.T) string {
	var b strings.Builder
	account := rapid.IntRange(1, 6)
	for range rapid.IntRange(1, 60).Draw(t, "lines") {
		fmt.Fprintf(&b, "%d %d %d\n", account.Draw(t, "from"), account.Draw(t, "to"), rapid.IntRange(-1, 12).Draw(t, "amount"))
	}
	return b.String()
}

// The scheduler has the same outcomes and balances as running the lines one by one.
func TestConcurrentFileRunMatchesSequentialRun(t *testing.T) {
	skip.Slow(t)
	rapid.Check(t, func(t *rapid.T) {
		file := drawLines(t)
		concurrency := rapid.IntRange(2, 32).Draw(t, "concurrency")
		one, many := clitest.NewMemBank(t), clitest.NewMemBank(t)
		for b, n := range map[*clitest.MemBank]int{one: 1, many: concurrency} {
			args := []string{"file-transfer", "-", "--batch", "x", "--concurrency", fmt.Sprint(n), "--fail-on-abort=false", "-o", "json"}
			code, out, errs := clitest.Run(b, file, nil, args...)
			require.Equal(t, exit.OK, code, out+errs)
		}
		for a := client.Account(1); a <= 6; a++ {
			require.Equal(t, one.BalanceOf(t, a), many.BalanceOf(t, a), "account %d", a)
		}
		require.Len(t, many.Results, len(one.Results))
		for id, r := range one.Results {
			got := many.Results[id]
			require.Equal(t, r.Outcome, got.Outcome, "transfer %s", id)
			require.Equal(t, r.Reason, got.Reason, "transfer %s", id)
			require.Equal(t, r.Available, got.Available, "transfer %s", id)
		}
	})
}

// Payments from one account run in parallel if it has sufficient funds for all of them. Otherwise
// they run one at a time, because their order decides which are refused.
func TestPayrollRunsInParallel(t *testing.T) {
	for _, x := range []struct{ amount, together int }{
		{amount: 1, together: 10}, // the payer's 10 cover all ten lines
		{amount: 2, together: 1},
	} {
		// The run gives up on a slow read of the payer's balance, so the test needs a fake clock.
		synctest.Test(t, func(t *testing.T) {
			b := clitest.NewMemBank(t)
			var file strings.Builder
			for i := range 10 {
				fmt.Fprintf(&file, "1 %d %d\n", i+2, x.amount)
			}
			var mu sync.Mutex
			flying, arrived := 0, make(chan struct{})
			b.Gate = func(client.Transfer) {
				mu.Lock()
				if flying++; flying == x.together {
					close(arrived)
				}
				mu.Unlock()
				<-arrived
			}

			code, _, errs := clitest.Run(b, file.String(), nil, "file-transfer", "-", "--batch", "x", "--fail-on-abort=false")
			require.Equal(t, exit.OK, code, errs)
			require.Equal(t, x.together, b.Peak, "lines of %d in flight", x.amount)
		})
	}
}

// Lines that share no account are in flight together.
func TestScheduleRunsInParallel(t *testing.T) {
	const lines = 8
	b := clitest.NewMemBank(t)
	arrived, proceed := make(chan struct{}, lines), make(chan struct{})
	b.Gate = func(client.Transfer) { arrived <- struct{}{}; <-proceed }
	var file strings.Builder
	for i := range lines {
		fmt.Fprintf(&file, "%d %d 1\n", 2*i+1, 2*i+2)
	}
	done := make(chan int)
	go func() {
		code, _, _ := clitest.Run(b, file.String(), nil, "file-transfer", "-", "--batch", "x")
		done <- code
	}()
	for range lines {
		<-arrived
	}
	close(proceed)
	if code := <-done; code != exit.OK || b.Peak != lines {
		t.Fatalf("exit %d, %d in flight at most, want %d", code, b.Peak, lines)
	}
}

// An interrupted run stops sending, waits for the transfers in flight, and prints the command that
// resumes it. After that command, every line has been applied once.
func TestFileTransferInterrupted(t *testing.T) {
	b := clitest.NewMemBank(t)
	ctx, cancel := context.WithCancel(context.Background())
	b.Gate = func(tr client.Transfer) {
		if tr.Amount == client.Units(3) { // the third line
			cancel()
		}
	}
	const file = "1 2 1\n1 2 2\n1 2 3\n1 2 4\n"
	var out, errs bytes.Buffer
	a := app.New(strings.NewReader(file), &out, &errs)
	a.Getenv = func(string) string { return "" }
	a.Connect = func(clienthook.Hook, client.Options) (app.Backend, error) { return b, nil }
	code := cli.Run(ctx, a, []string{"file-transfer", "-", "--batch", "x", "--concurrency", "1"})
	if code != exit.Interrupted || len(b.Sent) != 3 {
		t.Fatalf("exit %d after %d lines, want %d after 3\n%s", code, len(b.Sent), exit.Interrupted, errs.String())
	}
	for _, want := range []string{"interrupted after 3 of 4 lines", "raftbank file-transfer - --batch x"} {
		if !strings.Contains(errs.String(), want) {
			t.Errorf("stderr lacks %q:\n%s", want, errs.String())
		}
	}
	b.Gate = nil
	if code, _, errs := clitest.Run(b, file, nil, "file-transfer", "-", "--batch", "x"); code != exit.OK {
		t.Fatalf("exit %d; want success: %s", code, errs)
	}
	if payer, payee := b.BalanceOf(t, 1), b.BalanceOf(t, 2); payer != "0" || payee != "20" {
		t.Errorf("balances %s and %s after resuming, want 0 and 20", payer, payee)
	}
}

// A line whose account does not exist is refused on its own, and is paid at most once afterwards.
func TestFileWithMissingAccounts(t *testing.T) {
	c := clitest.NewBank(t)
	file := clitest.NewFile(t, "may.csv", "@world,ann:eur,10\nann:eur,bob:eur,1.50\n@nobody,ann:eur,2\nann:eur,@fees,3\n")
	for _, x := range []struct {
		line string
		code int
		want string
	}{
		{"account open ann:eur --currency EUR", 0, ""},
		{"file-transfer " + clitest.NewFile(t, "bad.csv", "ann:eur,@fees,1\nann:eur,99999999999999999999999,1\n"), 2, "bad.csv:2: invalid account name"},
		{"file-transfer " + file, 3, "may.csv:2: ann:eur -> bob:eur: 1.50: there is no account bob:eur"},
		{"balance ann:eur -o table", 0, "balance 7.00"},
		{"file-transfer " + file + " --batch may.csv -o jsonl", 3, `"from":"ann:eur","to":"bob:eur","amount":"150"`},
		{"account open bob:eur --currency EUR", 0, ""},
		{"file-transfer " + file + " --batch may.csv", 3, "2 already done, 1 previously refused"},
		{"balance ann:eur -o table", 0, "balance 7.00"},
		{"file-transfer " + file + " --batch may.csv --retry", 3, "company account @nobody does not exist"},
		{"file-transfer " + file + " --batch may.csv --retry", 3, "3 already done"},
		{"file-transfer " + file + " --batch may.csv", 3, "3 already done"},
		{"balance ann:eur -o table", 0, "balance 5.50"},
		{"file-transfer " + clitest.NewFile(t, "may.csv", "@world,anne:eur,10\n") + " --batch may.csv", 2, "may.csv:1: was @world -> ann:eur"},
	} {
		if code, text := clitest.RunLine(t, c, x.line); code != x.code || !strings.Contains(text, x.want) {
			t.Fatalf("%s: exit %d, want %d and %q\n%s", x.line, code, x.code, x.want, text)
		}
	}
}

func TestMissingExampleFileIsLocated(t *testing.T) {
	code, text := clitest.RunLine(t, clitest.NewMemBank(t), "file-transfer transactions.txt")
	require.Equal(t, exit.Usage, code)
	require.Contains(t, text, "examples/transactions.txt")
}
