package runcmd_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/cli/runcmd"
	"raftbank/internal/frontend/cli/shell"
	"raftbank/internal/frontend/cli/supervisor"
	"raftbank/internal/frontend/report"
	"raftbank/internal/frontend/tally"
	"raftbank/internal/text/cmdline"
	"raftbank/lab/fixtures/clitest"
)

// scriptShell returns an App on a new MemBank with its output streams.
func scriptShell(t *testing.T, script string, scenarios ...clitest.Scenario) (a *app.App, out, notes *bytes.Buffer) {
	out, notes = &bytes.Buffer{}, &bytes.Buffer{}
	a = app.New(strings.NewReader(script), out, notes)
	b := clitest.NewMemBank(t, scenarios...)
	a.Getenv = func(string) string { return "" }
	a.RunCommand = cli.Run
	a.Client = b
	a.Topology = b.Topology()
	a.Recorder = tally.NewRecorder()
	return a, out, notes
}

func TestScriptEchoesAndContinuesAfterFailures(t *testing.T) {
	s, out, notes := scriptShell(t, `# first
Transfer 1 2 3

Trasnfer 1 2 3
transfer 1 2
(1,2,999)
PrintBalance 1
Kill 3
exit
Transfer 1 2 1
`)
	if code := runcmd.RunShell(context.Background(), s, false); code != exit.Usage {
		t.Errorf("exit code %d, want 2", code)
	}
	for _, want := range []string{"# first\n", "> Transfer 1 2 3\n", "> (1,2,999)\n", "> PrintBalance 1\n", "> exit\n"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("output lacks %q:\n%s", want, out)
		}
	}
	for _, want := range []string{`unknown command "Trasnfer"`, "Did you mean Transfer?", "Kill is only available in the demo"} {
		if !strings.Contains(notes.String(), want) {
			t.Errorf("errors lack %q:\n%s", want, notes)
		}
	}
	if n := len(s.Client.(*clitest.MemBank).Sent); n != 2 {
		t.Errorf("%d transfers sent, want 2: nothing runs after exit", n)
	}
	if p := s.Recorder.Performance(); p.Total.Committed != 1 {
		t.Errorf("recorded: %+v; want 1 committed transfer", p.Total)
	}
}

func TestScriptExitsWithItsFirstFailure(t *testing.T) {
	for script, want := range map[string]int{
		"Transfer 1 2 1": exit.OK,
		"(1,2,999)\nTransfer 1 9999 1\nsend 1 1 1":   exit.OK,
		"Transfer --reference ana -q 1 2 999 -ojson": exit.OK,
		"Transfer 1 2 999 + 2 3 1":                   exit.OK,
		"Transfer 1 2 x":                             exit.Usage,
		"(1,2,999)\nnonsense\nexit":                  exit.Usage,
		"nonsense\nTransfer ana:eur 2 1":             exit.Usage,
		"Transfer ana:eur 2 1\nnonsense":             exit.Refused,
		"Transfer ana:eur 2 1\n\xff":                 exit.Refused,
		"Transfer 1 2 1 + 2 ana:eur 1":               exit.Refused,
		"Transfer -q ana:eur 2 1":                    exit.Refused,
	} {
		s, out, notes := scriptShell(t, script+"\n")
		require.Equal(t, want, runcmd.RunShell(t.Context(), s, false), "%s\n%s%s", script, out, notes)
	}
}

func TestScriptInTheDemoIgnoresFailures(t *testing.T) {
	s, _, _ := scriptShell(t, "nonsense\n")
	s.Faults = struct{ app.DemoControls }{}
	require.Equal(t, exit.OK, runcmd.RunShell(t.Context(), s, false))
}

func TestScriptStopsOnError(t *testing.T) {
	for _, c := range []struct {
		line string
		want int
	}{
		{"nonsense", exit.Usage},
		{"(1,2,999)", exit.Refused},
		{"Heal", exit.Usage},
		{"(1,2,1)", exit.OK},
	} {
		s, _, _ := scriptShell(t, c.line+"\n(3,4,1)\n")
		if code := runcmd.RunShell(context.Background(), s, true); code != c.want {
			t.Errorf("%s: exit code %d, want %d", c.line, code, c.want)
		}
		sent := len(s.Client.(*clitest.MemBank).Sent)
		if c.want != exit.OK && sent > 1 {
			t.Errorf("%s: went on after the failure", c.line)
		}
	}
}

func TestScriptEndsWhileItWaitsForALine(t *testing.T) {
	s, out, _ := scriptShell(t, "")
	in, lines := io.Pipe() // stays open, so the script never reaches EOF
	defer lines.Close()
	s.In = in
	ctx, interrupt := context.WithCancel(context.Background())
	go func() {
		_, _ = io.WriteString(lines, "# one\n")
		interrupt()
	}()
	if code := runcmd.RunShell(ctx, s, false); code != exit.Interrupted {
		t.Errorf("an interrupted script ends with %d, want %d; it printed %q", code, exit.Interrupted, out)
	}
}

func TestScriptFlagsApplyOnlyToTheirLine(t *testing.T) {
	s, out, _ := scriptShell(t, "transfer 1 2 1 -o json\nPerformance\n")
	runcmd.RunShell(context.Background(), s, false)
	lines := strings.SplitN(out.String(), "\n", 4)
	var v report.Transfer
	if err := json.Unmarshal([]byte(lines[1]), &v); err != nil || v.Outcome != client.Committed {
		t.Errorf("line with -o json: %v; want a committed transfer in JSON\n%s", err, out)
	}
	if s.Format != output.Plain {
		t.Errorf("the session's format became %s; want plain", s.Format)
	}
}

func TestScriptInJSONPrintsOnlyJSONOnStdout(t *testing.T) {
	s, out, notes := scriptShell(t, "# note\ntransfer 1 2 1\nnonsense\n")
	s.Format = output.JSON
	runcmd.RunShell(context.Background(), s, false)
	for line := range strings.SplitSeq(strings.TrimSpace(out.String()), "\n") {
		if !json.Valid([]byte(line)) {
			t.Errorf("not JSON: %q", line)
		}
	}
	if !strings.Contains(notes.String(), "> transfer 1 2 1") {
		t.Errorf("the echo is not on stderr: %s", notes)
	}
}

func TestPerformanceReset(t *testing.T) {
	s, _, _ := scriptShell(t, "transfer 1 2 1\nperformance RESET\n")
	runcmd.RunShell(context.Background(), s, false)
	if p := s.Recorder.Performance(); p.Total.Committed != 0 {
		t.Errorf("after reset: %+v; want no committed transfers", p.Total)
	}
}

// fakeFaults records the calls that it receives.
type fakeFaults struct {
	app.DemoControls
	calls   []string
	results []string // of the scenes
}

func (f *fakeFaults) note(format string, args ...any) (string, error) {
	f.calls = append(f.calls, fmt.Sprintf(format, args...))
	return "done", nil
}

func (f *fakeFaults) DownSince(int) time.Time { return time.Time{} }
func (f *fakeFaults) Change(_ context.Context, fault string, n int) (string, error) {
	return f.note("%s %d", strings.ToLower(fault), n)
}
func (f *fakeFaults) BeginScene(shell.Line) func(int, string) {
	return func(_ int, result string) { f.results = append(f.results, result) }
}
func (f *fakeFaults) SplitVote(_ context.Context, id shard.ID) (string, error) {
	return f.note("split vote %s", id)
}
func (f *fakeFaults) CutLeader(_ context.Context, args []string) (string, error) {
	return f.note("cut leader %v", args)
}
func (f *fakeFaults) Heal(context.Context) (string, error) { return f.note("heal") }
func (f *fakeFaults) Partition(_ context.Context, groups [][]int) (string, error) {
	return f.note("partition %v", groups)
}
func (f *fakeFaults) CrashClient(_ context.Context, point int, args []string) (string, error) {
	return f.note("crash %d %v", point, args)
}
func (f *fakeFaults) Leader(_ context.Context, id shard.ID) (int, error) { return int(id)*3 - 1, nil }
func (f *fakeFaults) Servers(id shard.ID, in ...supervisor.State) ([]int, error) {
	first := int(id)*3 - 2
	if len(in) == 0 {
		return []int{first, first + 1, first + 2}, nil
	}
	return []int{first, first + 2}, nil
}

func TestFaultLines(t *testing.T) {
	s, _, notes := scriptShell(t, `kill 3
Kill C2
Restart 3
restart c1
Pause 4
Resume C3
Partition 1,2|3
Partition C1
Heal
stop 3
start n3 S4
CrashClient 4
CrashClient 2 7 2007 5
Kill
Kill x
CrashClient 10
CrashClient 2 7
Partition 1
SplitVote
split-vote c3
SplitVote 2
`)
	f := &fakeFaults{}
	s.Faults = f
	runcmd.RunShell(context.Background(), s, false)
	want := []string{
		"kill 3", "kill 5", "restart 3", "restart 1", "restart 3", "pause 4", "resume 7", "resume 9",
		"partition [[1 2] [3]]", "partition [[2] [1 3]]", "heal", "kill 3", "restart 3", "restart 4", "crash 4 []", "crash 2 [7 2007 5]",
		"split vote C1", "split vote C3",
	}
	if fmt.Sprint(f.calls) != fmt.Sprint(want) {
		t.Errorf("calls:\n%q\nwant:\n%q", f.calls, want)
	}
	if n := strings.Count(notes.String(), "xample"); n != 6 {
		t.Errorf("%d errors with an example, want 6:\n%s", n, notes)
	}
}

func TestScenesGetTheResultsOfTheShell(t *testing.T) {
	s, _, _ := scriptShell(t, "Transfer 1 2 3 --id a --reference secret\nTransfer 1 2 3 --id a --reference secret\nTransfer 1 2 999\nHeal\nKill x\n")
	f := &fakeFaults{}
	s.Faults = f

	runcmd.RunShell(context.Background(), s, false)

	require.Equal(t, []string{
		"COMMITTED  1 -> 2: 3", "already COMMITTED  1 -> 2: 3", "ABORTED  1 -> 2: 999 (insufficient funds)", "done", `not a server number or cluster: "x"`,
	}, f.results)
}

// TestCommandsAcceptUniqueIDSuffixes refers to recently shown ids by their last characters.
func TestCommandsAcceptUniqueIDSuffixes(t *testing.T) {
	s, out, notes := scriptShell(t, "History 3\nGetTransfer …9V1W3Y\nresolve ...9v1w3y\nCancel 9V1W3Y\nGetTransfer …ABCDEF\nGetTransfer V1W3\n", clitest.TimedOut, clitest.Paid)
	s.Format = output.Table
	s.IDs.Shorten([]string{"01J9ZQ6X3K4M8N2P5R7T9AV1W3", "01J9ZQ6X3K4M8N2P5R7T9BV1W3"})
	runcmd.RunShell(context.Background(), s, false)

	// GetTransfer shows the transfer. Resolve and Cancel each find that it is committed.
	require.Contains(t, out.String(), "COMMITTED  3 -> 1003: 4", notes)
	require.Equal(t, 2, strings.Count(out.String(), "already COMMITTED"), "%s%s", out, notes)

	// Unknown and ambiguous suffixes are refused.
	for _, want := range []string{"No recently shown id ends with ABCDEF", "2 recently shown ids end with V1W3"} {
		require.Contains(t, notes.String(), want)
	}

	// Short ids are equal exactly if the full ids are.
	cells := []string{"01J9ZQ6X3K4M8N2P5R7TX9V1W3", "01J9ZQ6X3K4M8N2P5R7TZ9V1W3", "", "01J9ZQ6X3K4M8N2P5R7TX9V1W3"}
	(&app.ShownIDs{}).Shorten(cells)
	require.NotEqual(t, cells[1], cells[0])
	require.Equal(t, cells[3], cells[0])
	require.Empty(t, cells[2])
}

// TestAdviceWorksWhereItIsGiven checks that hints use the shell's syntax in a shell, Restart in the
// demo, and --config where it is needed.
func TestAdviceWorksWhereItIsGiven(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			faults app.DemoControls
			want   string
		}{{nil, "Start a server with raftbank server 1"}, {&fakeFaults{}, "Restart its servers: Restart C1"}} {
			s, _, notes := scriptShell(t, "PrintBalance 1\nTransfer 1 2 1 --id "+clitest.SampleID+"\nHistory 1 --limit x\n", clitest.AllDown)
			s.Faults = c.faults
			runcmd.RunShell(context.Background(), s, false)
			for _, want := range []string{c.want, "If you used this id before, check its outcome: Resolve " + clitest.SampleID, "See: History --help"} {
				if !strings.Contains(notes.String(), want) {
					t.Errorf("no %q in\n%s", want, notes)
				}
			}
		}
		a := &app.App{ConfigPath: "my bank.toml", Getenv: func(string) string { return "" }}
		if got := a.Command("resolve ID"); got != "raftbank --config "+cmdline.Word("my bank.toml")+" resolve ID" {
			t.Errorf("with a configuration: %s; want the command with --config and the quoted file", got)
		}
	})
}

func TestHelpExplainsOneCommand(t *testing.T) {
	a, out, notes := scriptShell(t, "help transfer\nhelp Kill\nhelp Tranfser\n")
	runcmd.RunShell(t.Context(), a, false)

	require.Contains(t, out.String(), "Transfer X Y AMT  move AMT")
	require.Contains(t, out.String(), "Transfer --help")
	require.Contains(t, out.String(), "only in the demo")
	require.NotContains(t, out.String(), "PrintBalance")
	require.Contains(t, notes.String(), "Did you mean Transfer?")
}
