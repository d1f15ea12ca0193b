package app_test

import (
	"bytes"
	"context"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/clitest"
)

// TestTablesFitTheTerminal checks that tables fit 80 columns, and that a wide terminal shows full
// ids.
func TestTablesFitTheTerminal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, line := range []string{"transfer 1 1002 3", "transfer 1 2 99", "file-transfer ../filecmd/testdata/files/good.txt --batch x", "balance 1", "history 3",
			"get-transfer " + clitest.SampleID, "datastore --server 3", "status", "check conservation", "audit", "in-doubt"} {
			args := append(strings.Fields(line), "-o", "table")
			sample := clitest.Paid
			if line == "in-doubt" {
				sample = clitest.InDoubt
			}
			_, narrow, _ := clitest.Run(clitest.NewMemBank(t, clitest.Funded, clitest.TimedOut, sample), "", nil, args...)
			_, wide, _ := clitest.Run(clitest.NewMemBank(t, clitest.Funded, clitest.TimedOut, sample), "", map[string]string{"COLUMNS": "200"}, args...)
			for l := range strings.SplitSeq(narrow, "\n") {
				if !strings.Contains(l, "raftbank file-transfer") { // commands are never wrapped
					require.LessOrEqual(t, utf8.RuneCountInString(l), 80, "%s: %s", line, l)
				}
			}
			if strings.Contains(narrow, "…") && !strings.Contains(line, "file") {
				require.NotContains(t, wide, "…", "%s: a shortened id on a wide terminal", line)
			}
		}
	})
}

// interruptingBank simulates Ctrl-C during a request.
type interruptingBank struct {
	*clitest.MemBank
	interrupt context.CancelFunc
}

func (b interruptingBank) Datastore(ctx context.Context, n int, q opsapi.DatastoreQuery) (opsapi.Datastore, error) {
	b.interrupt()
	return b.MemBank.Datastore(ctx, n, q)
}

func (b interruptingBank) CheckConservation(ctx context.Context) (opsapi.Check, error) {
	b.interrupt()
	return b.MemBank.CheckConservation(ctx)
}

func (b interruptingBank) Replicas(ctx context.Context, a client.Account) (opsapi.Balance, error) {
	b.interrupt()
	return b.MemBank.Replicas(ctx, a)
}

func (b interruptingBank) Transfer(_ context.Context, t client.Transfer) (client.Result, error) {
	b.interrupt()
	return client.Result{Transfer: t, Kind: client.Intra, Outcome: client.Unknown, Shard: 1}, nil
}

func TestInterruptedCommandsExitAsInterrupted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, line := range []string{"datastore --all", "check conservation", "balance 1", "transfer 1 2 3", "check conservation -o json"} {
			ctx, cancel := context.WithCancel(t.Context())
			a := app.New(strings.NewReader(""), &bytes.Buffer{}, &bytes.Buffer{})
			a.Getenv = func(string) string { return "" }
			a.Connect = func(clienthook.Hook, client.Options) (app.Backend, error) {
				return interruptingBank{clitest.NewMemBank(t, clitest.Timed), cancel}, nil
			}
			if code := cli.Run(ctx, a, strings.Fields(line)); code != exit.Interrupted {
				t.Errorf("%s: exit %d, want %d", line, code, exit.Interrupted)
			}
		}
	})
}

// slowBank answers after two seconds.
type slowBank struct{ *clitest.MemBank }

func (b slowBank) Replicas(ctx context.Context, a client.Account) (opsapi.Balance, error) {
	<-time.After(2 * time.Second) // synctest's fake time
	return b.MemBank.Replicas(ctx, a)
}

func TestSlowCommandSaysWhatItWaitsFor(t *testing.T) {
	for want, fault := range map[string]clitest.Scenario{
		"waiting for a majority of C1: servers 1 and 2 do not answer\n":             clitest.Minority,
		"the strong read includes log entries not yet applied by servers 2 and 3\n": clitest.LaggingFollowers,
	} {
		synctest.Test(t, func(t *testing.T) {
			_, _, errs := clitest.Run(slowBank{clitest.NewMemBank(t, clitest.Paid, fault)}, "", nil, "balance", "3")
			said, _, _ := strings.Cut(errs, "raftbank: ")
			require.Equal(t, want, said)
		})
	}
}

type brokenWriter struct{}

func (brokenWriter) Write([]byte) (int, error) { return 0, os.ErrClosed }

// TestUnwritableOutputKeepsTheExitCode checks that a command whose JSON cannot be written still
// reports its outcome, on stderr and in its exit code.
func TestUnwritableOutputKeepsTheExitCode(t *testing.T) {
	for line, want := range map[string]int{"transfer 1 2 3": exit.OK, "transfer 1 2 99": exit.Refused, "balance 9999": exit.Refused} {
		var errs bytes.Buffer
		a := app.New(strings.NewReader(""), brokenWriter{}, &errs)
		a.Getenv = func(string) string { return "" }
		a.Connect = func(clienthook.Hook, client.Options) (app.Backend, error) { return clitest.NewMemBank(t), nil }
		if code := cli.Run(t.Context(), a, strings.Fields(line+" -o json")); code != want || errs.Len() == 0 {
			t.Errorf("%s: exit %d, want %d; %s", line, code, want, &errs)
		}
	}
}
