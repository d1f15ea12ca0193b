package filecmd_test

import (
	"context"
	"encoding/json"
	"os"
	"reflect"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
	"raftbank/internal/frontend/tally"
	"raftbank/lab/fixtures/clitest"
)

// Every run with --again pays the whole file, even if the clock shows the same time.
func TestAgainPaysEveryTime(t *testing.T) {
	b := clitest.NewMemBank(t)
	file := clitest.NewFile(t, "t.txt", "1,9,1\n2,9,1\n")
	for run := uint64(1); run <= 3; run++ {
		code, _, errs := clitest.Run(b, "", nil, "file-transfer", file, "--again", "--quiet")
		require.Equal(t, exit.OK, code, "run %d: %s", run, errs)
		require.Equal(t, 2*run, b.Credited(t, 9))
		require.Regexp(t, `^new batch t\.txt@\S+\n$`, errs)
	}
}

func TestAgainIsRefused(t *testing.T) {
	b := clitest.NewMemBank(t)
	file := clitest.NewFile(t, "t.csv", "id,from,to,amount\na,1,9,1\n")
	clitest.Run(b, "", nil, "file-transfer", file)
	for _, c := range []struct {
		flags string
		env   map[string]string
		code  int
		want  string
	}{
		{"--again --batch t.csv", nil, exit.Usage, "has already finished"},
		{"--again --global-ids", nil, exit.Usage, "pays each id only once"},
		{"", map[string]string{"RAFTBANK_AGAIN": "true"}, exit.Usage, "Unset RAFTBANK_AGAIN"},
		{"--again --dry-run", nil, exit.OK, "total: 1 in 1 transfer"},
	} {
		code, _, errs := clitest.Run(b, "", c.env, append([]string{"file-transfer", file}, strings.Fields(c.flags)...)...)
		require.Equal(t, c.code, code, "%+v: %s", c, errs)
		require.Contains(t, errs, c.want, "%+v", c)
		require.Equal(t, uint64(1), b.Credited(t, 9), "%+v", c)
	}
}

func TestMessageForARepeatedFile(t *testing.T) {
	const (
		first    = "1,9,1\n2,9,99\n3,3,1\n4,9,1\n"
		changed  = "FILE has changed since it was run; nothing was sent.\n"
		payAgain = "To pay the whole file again, run: raftbank file-transfer FILE --again\n"
		resume   = "raftbank file-transfer FILE --batch t.txt\n"
		before   = "t.txt was run before, on 2026-05-03 at 16:03 UTC: 2 committed, 2 refused"
	)
	for name, c := range map[string]struct{ text, want string }{
		"same":      {first, before + "; nothing was sent.\nTo pay it again, run: raftbank file-transfer FILE --again\n"},
		"edited":    {"1,9,2\n2,9,99\n3,3,1\n4,9,1\n", changed + payAgain},
		"swapped":   {"9,1,1\n2,9,99\n3,3,1\n4,9,1\n", changed + payAgain},
		"shortened": {"1,9,1\n2,9,99\n", changed + payAgain},
		"unfinished": {first + "5,9,1\n",
			before + ", 1 left; nothing was sent now.\nTo send the remaining lines, run: " + resume + payAgain},
		"edited and unfinished": {"1,9,2\n2,9,99\n3,3,1\n4,9,1\n5,9,1\n",
			changed + "If that run did not finish, undo the changes and continue it: " + resume + payAgain},
	} {
		b := clitest.NewMemBank(t)
		file := clitest.NewFile(t, "t.txt", first)
		clitest.Run(b, "", nil, "file-transfer", file)
		require.NoError(t, os.WriteFile(file, []byte(c.text), 0o600))
		code, out, errs := clitest.Run(b, "", nil, "file-transfer", file, "-o", "table")
		got := strings.ReplaceAll(out+errs, file, "FILE")
		require.Equal(t, exit.Usage, code, name)
		require.Equal(t, "raftbank: "+c.want, got, name)
		require.Equal(t, uint64(2), b.Credited(t, 9), name)
	}
}

// The command that a payroll's refusal prints is safe to repeat, which --again is not.
func TestNamedAccountsAreOfferedANamedBatch(t *testing.T) {
	c := clitest.NewBank(t)
	clitest.RunLine(t, c, "account open ann:eur --currency EUR")
	file := clitest.NewFile(t, "pay.csv", "@world,ann:eur,1.50\n")
	clitest.RunLine(t, c, "file-transfer "+file)
	_, text := clitest.RunLine(t, c, "file-transfer "+file)
	_, command, _ := strings.Cut(text, "which pays 1.50 EUR a second time, run: raftbank ")
	for _, want := range []string{"paid: 1.50 EUR in 1 transfer", "has already finished"} {
		if _, text := clitest.RunLine(t, c, strings.TrimSpace(command)); !strings.Contains(text, want) {
			t.Errorf("%s: want %q\n%s", command, want, text)
		}
	}
}

func TestInterruptedAgainCanBeContinued(t *testing.T) {
	b := clitest.NewMemBank(t)
	file := clitest.NewFile(t, "t.txt", strings.Repeat("1,9,1\n", 8))
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	b.Gate = func(client.Transfer) { interrupt() }
	var out strings.Builder
	a := app.New(strings.NewReader(""), &out, &out)
	a.Getenv = func(string) string { return "" }
	a.Connect = func(clienthook.Hook, client.Options) (app.Backend, error) { return b, nil }

	// The first transfer interrupts the run.
	code := cli.Run(ctx, a, []string{"file-transfer", file, "--again", "--concurrency", "1", "-o", "table"})
	_, command, _ := strings.Cut(out.String(), "To resume, run: raftbank ")
	require.Equal(t, exit.Interrupted, code, out.String())
	require.Contains(t, out.String(), ": 1 committed, 7 not sent, ")

	// The printed command pays the other seven lines.
	_, text := clitest.RunLine(t, b, strings.TrimSpace(command))
	require.Equal(t, uint64(8), b.Credited(t, 9), text)
	require.Contains(t, text, "8 lines, ")
	require.Contains(t, text, ": 7 committed, 1 sent by earlier runs, ")
	require.Contains(t, text, "paid: 7 in 7 transfers\npaid by all runs: 8 in 8 transfers\n")
}

// Another run sends the first half of the file after this one has found all its lines unsent.
func TestSummaryCountsAConcurrentRun(t *testing.T) {
	const half = "1,9,1\n2,9,99\n"
	run := func(format string) (out, errs string) {
		b := clitest.NewMemBank(t)
		other := clitest.NewFile(t, "t.txt", half)
		var once sync.Once
		overtaken := overtakenBank{b, func() { once.Do(func() { clitest.Run(b, "", nil, "file-transfer", other) }) }}
		_, out, errs = clitest.Run(overtaken, "", nil, "file-transfer", clitest.NewFile(t, "t.txt", half+"3,9,4\n4,9,99\n"), "-o", format)
		return out, errs
	}
	out, _ := run("table")
	for _, want := range []string{
		"4 lines, batch t.txt: 1 committed, 1 refused, 2 sent by other runs, ",
		"other runs: 1 committed, 1 refused\n  paid by all runs: 5 in 2 transfers\n  Another run sent this batch at the same time.",
	} {
		require.Contains(t, out, want)
	}

	// JSON has one line of each kind.
	out, _ = run("json")
	var v report.FileTransfer
	require.NoError(t, json.Unmarshal([]byte(out), &v))
	require.Equal(t, 1, v.Committed)
	require.Equal(t, 1, tally.Sum(v.Aborted))
	require.Equal(t, 1, v.AlreadyCommitted)
	require.Equal(t, 1, v.AlreadyAborted)
}

// overtakenBank calls before ahead of each transfer.
type overtakenBank struct {
	*clitest.MemBank
	before func()
}

func (b overtakenBank) Transfer(ctx context.Context, t client.Transfer) (client.Result, error) {
	b.before()
	return b.MemBank.Transfer(ctx, t)
}

func TestRunPrintsWhatItPaid(t *testing.T) {
	c := clitest.NewBank(t)
	clitest.RunLine(t, c, "account open ann:eur --currency EUR")
	clitest.RunLine(t, c, "account open ann:jpy --currency JPY")
	file := clitest.NewFile(t, "pay.csv", "@world,ann:eur,1000.50\n@world,ann:jpy,300\nann:eur,@world,5000\n@world,ann:eur,2\n")
	want := regexp.MustCompile(`paid: 1,002.50 EUR in 2 transfers\n *paid: 300 JPY in 1 transfer\n`)
	for _, format := range []string{"table", "plain", "csv", "jsonl", "json"} {
		_, out, errs := clitest.Run(clitest.StaysOpen{Backend: c}, "", nil, "file-transfer", file, "--batch", format, "--again", "-o", format)
		if want.MatchString(out) != (format == "table") || want.MatchString(errs) == (format == "table") {
			t.Errorf("%s: stdout\n%sstderr\n%s\nwant %v on stdout for a table, and otherwise on stderr", format, out, errs, want)
		}
		clitest.RunLine(t, c, "transfer ann:eur @world 1002.50")
		if format != "json" {
			continue
		}
		var v report.FileTransfer
		paid := []report.CurrencyTotal{{Currency: "EUR", Lines: 2, Amount: "100250"}, {Currency: "JPY", Lines: 1, Amount: "300"}}
		if err := json.Unmarshal([]byte(out), &v); err != nil || !reflect.DeepEqual(v.Paid, paid) {
			t.Errorf("%v\n%s\nwant the paid totals %+v", err, out, paid)
		}
	}
}

// The bank has only a refusal under such a line's first id.
func TestSumPaidTwiceIncludesAChangedLineThatARetryPaid(t *testing.T) {
	const text = "id,from,to,amount\nwage-1,@world,ana:eur,"
	file := clitest.NewFile(t, "wages.csv", text+"1.00\n")
	command := "file-transfer '" + file + "' --batch may"
	c := clitest.NewBank(t)
	clitest.RunSteps(t, c, []clitest.Step{
		{command, exit.Refused, "no account"},
		{"account open ana:eur --currency EUR", exit.OK, ""},
		{command + " --retry", exit.OK, "1.00 EUR"},
	})

	require.NoError(t, os.WriteFile(file, []byte(text+"2.00\n"), 0o600))
	clitest.RunSteps(t, c, []clitest.Step{{command, exit.Usage, "may pay up to 2.00 EUR a second time"}})
}
