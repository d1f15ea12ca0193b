package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"pgregory.net/rapid"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/exit"
)

// drawLines generates a payment file with few accounts, so that many lines depend on each other.
func drawLines(t *rapid.T) string {
	var b strings.Builder
	account := rapid.IntRange(1, 6)
	for range rapid.IntRange(0, 60).Draw(t, "lines") {
		fmt.Fprintf(&b, "%d %d %d\n", account.Draw(t, "from"), account.Draw(t, "to"), rapid.IntRange(-1, 12).Draw(t, "amount"))
	}
	return b.String()
}

// The scheduler has the same outcomes and balances as running the lines one by one.
func TestConcurrentFileRunMatchesSequentialRun(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		file := drawLines(t)
		concurrency := rapid.IntRange(2, 32).Draw(t, "concurrency")
		one, many := newFakeBank(""), newFakeBank("")
		for b, n := range map[*fakeBank]int{one: 1, many: concurrency} {
			args := []string{"file-transfer", "-", "--batch", "x", "--concurrency", fmt.Sprint(n), "-o", "json"}
			if code, out, errs := runFake(b, file, nil, args...); code != exit.OK {
				t.Fatalf("exit %d; want success: %s%s", code, out, errs)
			}
		}
		if !maps.Equal(one.balances, many.balances) {
			t.Fatalf("balances one by one %v, in parallel %v", one.balances, many.balances)
		}
		for id, r := range one.seen {
			if got := many.seen[id]; got.Outcome != r.Outcome || got.Reason != r.Reason || got.Available != r.Available {
				t.Fatalf("transfer %s: one by one %v %v, in parallel %v %v", id, r.Outcome, r.Reason, got.Outcome, got.Reason)
			}
		}
	})
}

// Payments from one account run in parallel if it has sufficient funds for all of them. Otherwise
// they run one at a time, because their order decides which are refused.
func TestPayrollRunsInParallel(t *testing.T) {
	for _, x := range []struct{ amount, together int }{{1, 10}, {2, 1}} { // the account holds 10
		b := newFakeBank("")
		var file strings.Builder
		for i := range 10 {
			fmt.Fprintf(&file, "1 %d %d\n", i+2, x.amount)
		}
		var mu sync.Mutex
		flying, arrived := 0, make(chan struct{})
		b.gate = func(client.Transfer) {
			mu.Lock()
			if flying++; flying == x.together {
				close(arrived)
			}
			mu.Unlock()
			<-arrived
		}
		if code, _, errs := runFake(b, file.String(), nil, "file-transfer", "-", "--batch", "x"); code != exit.OK || b.peak != x.together {
			t.Errorf("amounts of %d: exit %d, %d in flight at most, want %d\n%s", x.amount, code, b.peak, x.together, errs)
		}
	}
}

// Lines that share no account are in flight together.
func TestScheduleRunsInParallel(t *testing.T) {
	const lines = 8
	b := newFakeBank("")
	arrived, proceed := make(chan struct{}, lines), make(chan struct{})
	b.gate = func(client.Transfer) { arrived <- struct{}{}; <-proceed }
	var file strings.Builder
	for i := range lines {
		fmt.Fprintf(&file, "%d %d 1\n", 2*i+1, 2*i+2)
	}
	done := make(chan int)
	go func() {
		code, _, _ := runFake(b, file.String(), nil, "file-transfer", "-", "--batch", "x")
		done <- code
	}()
	for range lines {
		<-arrived
	}
	close(proceed)
	if code := <-done; code != exit.OK || b.peak != lines {
		t.Fatalf("exit %d, %d in flight at most, want %d", code, b.peak, lines)
	}
}

// An interrupted run stops sending, waits for the transfers in flight, and prints the command that
// resumes it. After that command, every line has been applied once.
func TestFileTransferInterrupted(t *testing.T) {
	b := newFakeBank("")
	ctx, cancel := context.WithCancel(context.Background())
	b.gate = func(tr client.Transfer) {
		if tr.Amount == client.Units(3) { // the third line
			cancel()
		}
	}
	const file = "1 2 1\n1 2 2\n1 2 3\n1 2 4\n"
	var out, errs bytes.Buffer
	a := NewApp(strings.NewReader(file), &out, &errs)
	a.Getenv = func(string) string { return "" }
	a.connect = func(clienthook.Hook, client.Options) (backend, error) { return b, nil }
	code := a.main(ctx, []string{"file-transfer", "-", "--batch", "x", "--concurrency", "1"})
	if code != exit.Interrupted || len(b.sent) != 3 {
		t.Fatalf("exit %d after %d lines, want %d after 3\n%s", code, len(b.sent), exit.Interrupted, errs.String())
	}
	for _, want := range []string{"interrupted after 3 of 4 lines", "raftbank file-transfer - --batch x"} {
		if !strings.Contains(errs.String(), want) {
			t.Errorf("stderr lacks %q:\n%s", want, errs.String())
		}
	}
	b.gate = nil
	if code, _, errs := runFake(b, file, nil, "file-transfer", "-", "--batch", "x"); code != exit.OK {
		t.Fatalf("exit %d; want success: %s", code, errs)
	}
	if b.balances[1] != 0 || b.balances[2] != 20 {
		t.Errorf("balances %d and %d after resuming, want 0 and 20", b.balances[1], b.balances[2])
	}
}

// A line with an unknown outcome may have been paid, so it is left out of the --rejected file,
// which runs under new ids. That file says how many such lines there are, and how to finish them.
func TestRejectedFileOmitsUnknownOutcomes(t *testing.T) {
	b := newFakeBank("unknown")
	path := filepath.Join(t.TempDir(), "again.txt")
	code, _, errs := runFake(b, "1,2,3\n7,7,1 # who?\n", nil, "file-transfer", "-", "--batch", "may", "--rejected", path)
	if code != exit.Unknown {
		t.Fatalf("exit %d, want %d\n%s", code, exit.Unknown, errs)
	}
	text, err := os.ReadFile(path)
	const want = `# 1 transfer from -, refused in batch may. No money was moved for them.
# Fix them, then run this file with the command below. Repeating that command pays nothing twice:
#   raftbank file-transfer DIR/again.txt --batch may-again --rejected DIR/again-again.txt
# Not listed here: 1 more that may or may not have been paid. To finish those, run the original file again:
#   raftbank file-transfer - --batch may --rejected DIR/again_2.txt

# line 2: account 7 cannot pay itself
7,7,1 # who?
`
	if got := strings.ReplaceAll(string(text), filepath.Dir(path)+string(filepath.Separator), "DIR/"); err != nil || got != want {
		t.Errorf("%v\n%s\nwant\n%s", err, got, want)
	}
	b.scenario = ""
	if code, _, errs := runFake(b, "1,2,3\n", nil, "file-transfer", "-", "--batch", "june", "--rejected", path+"2"); code != exit.OK {
		t.Errorf("exit %d; want success: %s", code, errs)
	}
	if _, err := os.Stat(path + "2"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the --rejected file exists although no line was refused: %v", err)
	}
}
