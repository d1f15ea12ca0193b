package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/cli/shell"
	"raftbank/internal/frontend/cli/supervisor"
	"raftbank/internal/frontend/report"
	"raftbank/internal/frontend/tally"
)

// scriptShell returns an App on a new memBank with its output streams.
func scriptShell(t *testing.T, script string, scenarios ...scenario) (a *App, out, notes *bytes.Buffer) {
	out, notes = &bytes.Buffer{}, &bytes.Buffer{}
	a = newApp(strings.NewReader(script), out, notes)
	b := newMemBank(t, scenarios...)
	a.Getenv = func(string) string { return "" }
	a.RunCommand = Run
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
	if code := runShell(context.Background(), s, false); code != exit.OK {
		t.Errorf("exit code %d, want 0", code)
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
	if n := len(s.Client.(*memBank).sent); n != 2 {
		t.Errorf("%d transfers sent, want 2: nothing runs after exit", n)
	}
	if p := s.Recorder.Performance(); p.Total.Committed != 1 {
		t.Errorf("recorded: %+v; want 1 committed transfer", p.Total)
	}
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
		if code := runShell(context.Background(), s, true); code != c.want {
			t.Errorf("%s: exit code %d, want %d", c.line, code, c.want)
		}
		sent := len(s.Client.(*memBank).sent)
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
	if code := runShell(ctx, s, false); code != exit.Interrupted {
		t.Errorf("an interrupted script ends with %d, want %d; it printed %q", code, exit.Interrupted, out)
	}
}

func TestScriptFlagsApplyOnlyToTheirLine(t *testing.T) {
	s, out, _ := scriptShell(t, "transfer 1 2 1 -o json\nPerformance\n")
	runShell(context.Background(), s, false)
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
	runShell(context.Background(), s, false)
	for _, line := range strings.Split(strings.TrimSpace(out.String()), "\n") {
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
	runShell(context.Background(), s, false)
	if p := s.Recorder.Performance(); p.Total.Committed != 0 {
		t.Errorf("after reset: %+v; want no committed transfers", p.Total)
	}
}

// fakeFaults records the calls that it receives.
type fakeFaults struct {
	demoControls
	calls []string
}

func (f *fakeFaults) note(format string, args ...any) (string, error) {
	f.calls = append(f.calls, fmt.Sprintf(format, args...))
	return "done", nil
}

func (f *fakeFaults) DownSince(int) time.Time { return time.Time{} }
func (f *fakeFaults) Change(_ context.Context, fault string, n int) (string, error) {
	return f.note("%s %d", strings.ToLower(fault), n)
}
func (f *fakeFaults) BeginScene(shell.Line) func() { return func() {} }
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
`)
	f := &fakeFaults{}
	s.Faults = f
	runShell(context.Background(), s, false)
	want := []string{
		"kill 3", "kill 5", "restart 3", "restart 1", "restart 3", "pause 4", "resume 7", "resume 9",
		"partition [[1 2] [3]]", "partition [[2] [1 3]]", "heal", "kill 3", "restart 3", "restart 4", "crash 4 []", "crash 2 [7 2007 5]",
	}
	if fmt.Sprint(f.calls) != fmt.Sprint(want) {
		t.Errorf("calls:\n%q\nwant:\n%q", f.calls, want)
	}
	if n := strings.Count(notes.String(), "xample"); n != 5 {
		t.Errorf("%d errors with an example, want 5:\n%s", n, notes)
	}
}
