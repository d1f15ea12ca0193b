package cli

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/service"
	"raftbank/internal/server/daemon"
	"raftbank/internal/text/cmdline"
)

// TestTablesFitTheTerminal checks that tables fit 80 columns, and that a wide terminal shows full
// ids.
func TestTablesFitTheTerminal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, line := range []string{"transfer 1 1002 3", "transfer 1 2 99", "file-transfer testdata/files/good.txt --batch x", "balance 1", "history 3",
			"get-transfer " + sampleID, "datastore --server 3", "status", "check conservation", "audit", "in-doubt"} {
			args := append(strings.Fields(line), "-o", "table")
			sample := paid
			if line == "in-doubt" {
				sample = inDoubt
			}
			_, narrow, _ := runFake(newMemBank(t, funded, timedOut, sample), "", nil, args...)
			_, wide, _ := runFake(newMemBank(t, funded, timedOut, sample), "", map[string]string{"COLUMNS": "200"}, args...)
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

// TestCommandsAcceptUniqueIDSuffixes refers to recently shown ids by their last characters.
func TestCommandsAcceptUniqueIDSuffixes(t *testing.T) {
	s, out, notes := scriptShell(t, "History 3\nGetTransfer …9V1W3Y\nresolve ...9v1w3y\nCancel 9V1W3Y\nGetTransfer …ABCDEF\nGetTransfer V1W3\n", timedOut, paid)
	s.Format = output.Table
	s.ids.shorten([]string{"01J9ZQ6X3K4M8N2P5R7T9AV1W3", "01J9ZQ6X3K4M8N2P5R7T9BV1W3"})
	runShell(context.Background(), s, false)

	// GetTransfer shows the transfer. Resolve and Cancel each find that it is committed.
	require.Contains(t, out.String(), "COMMITTED  3 -> 1003: 4", notes)
	require.Equal(t, 2, strings.Count(out.String(), "already COMMITTED"), "%s%s", out, notes)

	// Unknown and ambiguous suffixes are refused.
	for _, want := range []string{"No recently shown id ends with ABCDEF", "2 recently shown ids end with V1W3"} {
		require.Contains(t, notes.String(), want)
	}

	// Short ids are equal exactly if the full ids are.
	cells := []string{"01J9ZQ6X3K4M8N2P5R7TX9V1W3", "01J9ZQ6X3K4M8N2P5R7TZ9V1W3", "", "01J9ZQ6X3K4M8N2P5R7TX9V1W3"}
	(&shownIDs{}).shorten(cells)
	require.NotEqual(t, cells[1], cells[0])
	require.Equal(t, cells[3], cells[0])
	require.Empty(t, cells[2])
}

// TestTerminalLogPrintsEachChangeOnce also checks that other info records are dropped.
func TestTerminalLogPrintsEachChangeOnce(t *testing.T) {
	var out bytes.Buffer
	level, err := service.NewLogger(&out, "info", "")
	if err != nil {
		t.Fatal(err)
	}
	c := shard.DefaultTopology().Clusters[0]
	l := newTerminalLogger(&out, level.Handler(), c.Servers[0], &c, true).With("node", 1)
	for range 3 {
		l.Info("server 1 is waiting for servers 2 and 3 of C1", daemon.EventKey, daemon.EventWaitingForPeer)
	}
	l.Info("any words", daemon.EventKey, daemon.EventPeerDown, "peer", 2, "err", "refused") // not reported before joining
	l.Info("any words", daemon.EventKey, daemon.EventPeerUp, "peer", 2)
	l.Info("any words", daemon.EventKey, daemon.EventJoined, "members", "1, 2, 3")
	l.Info("bank opened", "index", 2)
	l.Info("any words", daemon.EventKey, daemon.EventElected, "term", 1)
	l.Info("a query waits for a slot") // dropped, because it has no event key
	l.Info("any words", daemon.EventKey, daemon.EventPeerDown, "peer", 7, "err", "refused")
	l.Info("any words", daemon.EventKey, daemon.EventPeerDown, "peer", 3, "err", "refused")
	l.Info("any words", daemon.EventKey, daemon.EventPeerDown, "peer", 3, "err", "timeout")
	l.Info("any words", daemon.EventKey, daemon.EventPeerDown, "peer", 2, "err", "refused")
	l.Info("any words", daemon.EventKey, daemon.EventPeerUp, "peer", 3)
	l.Warn("odd", "why", "x")
	var got []string
	for line := range strings.Lines(out.String()) {
		got = append(got, strings.TrimSpace(line[len("17:27:31  "):]))
	}
	want := []string{"server 1 is waiting for servers 2 and 3 of C1: a new cluster starts once all its servers are up", "leads C1 in term 1", "server 3 is unreachable; the cluster still has a majority with server 2",
		"servers 2 and 3 are unreachable: C1 has no majority and is waiting", "server 2 is unreachable; the cluster still has a majority with server 3", "WARN: odd why=x"}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	if l.Enabled(context.Background(), slog.LevelDebug) {
		t.Error("debug logging is enabled at the level info")
	}
}

func TestWaitingServersAreNotShownAsDown(t *testing.T) {
	_, out, _ := runFake(newMemBank(t, waitingForPeers), "", nil, "status", "-o", "table")
	for _, want := range []string{"1 waiting, 2 waiting, 3 waiting", "server 1 is waiting for servers 7 and 8 of C1"} {
		if !strings.Contains(out, want) {
			t.Errorf("%q is not in\n%s", want, out)
		}
	}
	if _, out, _ = runFake(newMemBank(t, waitingForPeers), "", nil, "status"); !strings.Contains(out, "9001\twaiting") || !strings.Contains(out, "7_and_8") {
		t.Errorf("plain output does not show server 1 as waiting, or does not name servers 7 and 8:\n%s", out)
	}
}

// TestHealthyCheckOmitsTheExpectedTotal guards against output such as "total 9,975 expected
// 10,000", which looks like a loss.
func TestHealthyCheckOmitsTheExpectedTotal(t *testing.T) {
	for _, line := range []string{"check conservation", "audit"} {
		_, out, _ := runFake(newMemBank(t), "", nil, append(strings.Fields(line), "-o", "table")...)
		require.NotContains(t, out, "expected", line)
		require.Contains(t, out, "none lost, none added", line)
		require.Contains(t, out, " OK\n", line)
	}
}

func TestRetryIsShownAsAlreadyCommitted(t *testing.T) {
	b := newMemBank(t)
	args := []string{"transfer", "1", "2", "3", "--id", sampleID, "-o", "table"}
	runFake(b, "", nil, args...)
	if code, out, _ := runFake(b, "", nil, args...); code != exit.OK || out != "  already COMMITTED at 2026-05-03 16:03, this request moved no money\n" {
		t.Errorf("exit %d; want success and only the line that says already COMMITTED: %s", code, out)
	}
	today := &App{now: func() time.Time { return bankTime.Add(time.Hour) }}
	if got := today.clockText(bankTime.UnixNano()); got != "16:03:07" {
		t.Errorf("today at %s; want 16:03:07", got)
	}
}

func TestIntraShardRefusalIsNotShownAsAVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for to, want := range map[string]string{"2": "refused: insufficient_funds", "1002": "voted NO: insufficient_funds"} {
			if _, out, _ := runFake(newMemBank(t), "", nil, "transfer", "1", to, "99", "-o", "json"); !strings.Contains(out, want) {
				t.Errorf("to %s: no %q in %s", to, want, out)
			}
		}
		if _, out, _ := runFake(newMemBank(t, timed), "", nil, "transfer", "1", "1002", "99", "-o", "table"); !strings.Contains(out, "C1 voted NO after 2.1 ms") {
			t.Errorf("between shards; want the NO vote of C1 after 2.1 ms:\n%s", out)
		}
	})
}

// interruptingBank simulates Ctrl-C during a request.
type interruptingBank struct {
	*memBank
	interrupt context.CancelFunc
}

func (b interruptingBank) Datastore(ctx context.Context, n int, q client.DatastoreQuery) (client.Datastore, error) {
	b.interrupt()
	return b.memBank.Datastore(ctx, n, q)
}

func (b interruptingBank) CheckConservation(ctx context.Context) (client.Check, error) {
	b.interrupt()
	return b.memBank.CheckConservation(ctx)
}

func (b interruptingBank) Replicas(ctx context.Context, a client.Account) (client.Balance, error) {
	b.interrupt()
	return b.memBank.Replicas(ctx, a)
}

func (b interruptingBank) Transfer(_ context.Context, t client.Transfer) (client.Result, error) {
	b.interrupt()
	return client.Result{Transfer: t, Kind: client.Intra, Outcome: client.Unknown, Shard: 1}, nil
}

func TestInterruptedCommandsExitAsInterrupted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, line := range []string{"datastore --all", "check conservation", "balance 1", "transfer 1 2 3", "check conservation -o json"} {
			ctx, cancel := context.WithCancel(t.Context())
			a := newApp(strings.NewReader(""), &bytes.Buffer{}, &bytes.Buffer{})
			a.Getenv = func(string) string { return "" }
			a.connect = func(clienthook.Hook, client.Options) (backend, error) {
				return interruptingBank{newMemBank(t, timed), cancel}, nil
			}
			if code := Run(ctx, a, strings.Fields(line)); code != exit.Interrupted {
				t.Errorf("%s: exit %d, want %d", line, code, exit.Interrupted)
			}
		}
	})
}

// TestPortInUseSuggestsAnotherPort checks that the hint omits --second, which helps only on the
// default port.
func TestPortInUseSuggestsAnotherPort(t *testing.T) {
	l, err := net.Listen("tcp", deploy.LocalAddr(0))
	require.NoError(t, err)
	defer l.Close()
	port := l.Addr().(*net.TCPAddr).Port
	code, _, errs := runFake(newMemBank(t), "", nil, "client", "--port", fmt.Sprint(port))
	require.Equal(t, exit.Usage, code, errs)
	require.Contains(t, errs, "raftbank client --port N")
	require.NotContains(t, errs, "--second")
}

// slowBank answers after two seconds.
type slowBank struct{ *memBank }

func (b slowBank) Replicas(ctx context.Context, a client.Account) (client.Balance, error) {
	<-time.After(2 * time.Second) // synctest's fake time
	return b.memBank.Replicas(ctx, a)
}

func TestSlowCommandSaysWhatItWaitsFor(t *testing.T) {
	for want, fault := range map[string]scenario{
		"waiting for a majority of C1: servers 1 and 2 do not answer\n":             minority,
		"the strong read includes log entries not yet applied by servers 2 and 3\n": laggingFollowers,
	} {
		synctest.Test(t, func(t *testing.T) {
			_, _, errs := runFake(slowBank{newMemBank(t, paid, fault)}, "", nil, "balance", "3")
			said, _, _ := strings.Cut(errs, "raftbank: ")
			require.Equal(t, want, said)
		})
	}
}

// TestAdviceWorksWhereItIsGiven checks that hints use the shell's syntax in a shell, Restart in the
// demo, and --config where it is needed.
func TestAdviceWorksWhereItIsGiven(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			faults demoControls
			want   string
		}{{nil, "Start a server with raftbank server 1"}, {&fakeFaults{}, "Restart its servers: Restart C1"}} {
			s, _, notes := scriptShell(t, "PrintBalance 1\nTransfer 1 2 1 --id "+sampleID+"\nHistory 1 --limit x\n", allDown)
			s.Faults = c.faults
			runShell(context.Background(), s, false)
			for _, want := range []string{c.want, "If you used this id before, check its outcome: Resolve " + sampleID, "See: History --help"} {
				if !strings.Contains(notes.String(), want) {
					t.Errorf("no %q in\n%s", want, notes)
				}
			}
		}
		a := &App{ConfigPath: "my bank.toml", Getenv: func(string) string { return "" }}
		if got := a.command("resolve ID"); got != "raftbank --config "+cmdline.Word("my bank.toml")+" resolve ID" {
			t.Errorf("with a configuration: %s; want the command with --config and the quoted file", got)
		}
	})
}
