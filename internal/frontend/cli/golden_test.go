package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/exit"
)

// runFake runs one command line on b, with a fake clock and environment.
// It returns the exit code and both streams.
func runFake(b backend, stdin string, env map[string]string, args ...string) (code int, out, errs string) {
	var stdout, stderr bytes.Buffer
	a := newApp(strings.NewReader(stdin), &stdout, &stderr)
	a.Getenv = func(name string) string { return env[name] }
	a.connect = func(clienthook.Hook, client.Options) (backend, error) { return b, nil }
	ticks := 0
	a.now = func() time.Time { // each call advances the clock by 250 ms
		ticks++
		return time.UnixMilli(int64(ticks) * 250)
	}
	code = Run(context.Background(), a, args)
	return code, stdout.String(), stderr.String()
}

type brokenWriter struct{}

func (brokenWriter) Write([]byte) (int, error) { return 0, os.ErrClosed }

// TestUnwritableOutputKeepsTheExitCode checks that a command whose JSON cannot be written still
// reports its outcome, on stderr and in its exit code.
func TestUnwritableOutputKeepsTheExitCode(t *testing.T) {
	for line, want := range map[string]int{"transfer 1 2 3": exit.OK, "transfer 1 2 99": exit.Refused, "balance 9999": exit.Refused} {
		var errs bytes.Buffer
		a := newApp(strings.NewReader(""), brokenWriter{}, &errs)
		a.Getenv = func(string) string { return "" }
		a.connect = func(clienthook.Hook, client.Options) (backend, error) { return newMemBank(t), nil }
		if code := Run(t.Context(), a, strings.Fields(line+" -o json")); code != want || errs.Len() == 0 {
			t.Errorf("%s: exit %d, want %d; %s", line, code, want, &errs)
		}
	}
}

// unixText matches what Windows words differently: a missing file, its path, and a quoted word of a command.
var unixText = regexp.MustCompile(`no such file or directory|/nonexistent/| '`)

func TestGolden(t *testing.T) { golden(t) }

// golden runs the command lines of testdata/golden. A directive "raftbank" has optional
// arguments bank=(SCENARIO,...), storage=RESULT, env=NAME:VALUE and stdin=FILE; its input is the
// command line, one argument per line or, on a single line, separated by spaces.
//
// Each line runs on a new bank, after the goldenScenarios that it names. A synctest bubble makes
// its times repeatable, and its timeouts instant. The flag -rewrite renews the files. A line must
// leave the client no choice that it prints, such as which of several silent clusters to name.
func golden(t *testing.T) {
	datadriven.Walk(t, filepath.Join("testdata", "golden"), func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			if d.Cmd != "raftbank" {
				d.Fatalf(t, "unknown directive %q", d.Cmd)
			}
			var stdin string
			env := map[string]string{}
			if d.HasArg("env") {
				var pair string
				d.ScanArgs(t, "env", &pair)
				name, value, _ := strings.Cut(pair, ":")
				env[name] = value
			}
			if d.HasArg("stdin") {
				var name string
				d.ScanArgs(t, "stdin", &name)
				b, err := os.ReadFile(filepath.Join("testdata", "files", name))
				if err != nil {
					t.Fatal(err)
				}
				stdin = string(b)
			}
			args := strings.Split(strings.TrimSpace(d.Input), "\n")
			if len(args) == 1 {
				args = strings.Fields(args[0])
			}
			code, out, errs := runGolden(t, d, func(b backend) (int, string, string) { return runFake(b, stdin, env, args...) })
			checkJSON(t, d.Pos, args, out)
			if runtime.GOOS == "windows" && unixText.MatchString(d.Expected) {
				require.Contains(t, d.Expected, fmt.Sprintf("exit %d\n", code), d.Pos)
				return d.Expected
			}
			return show(code, out, errs)
		})
	})
}

// runGolden runs a command on the bank that a directive describes.
func runGolden(t *testing.T, d *datadriven.TestData, run func(backend) (int, string, string)) (code int, out, errs string) {
	// A server has no client, and its output goroutines would outlive a bubble.
	if strings.HasPrefix(d.Input, "server ") {
		return run(nil)
	}
	scenarios := []scenario{timed}
	names, _ := d.Arg("bank")
	for _, name := range names.Vals {
		require.Contains(t, goldenScenarios, name, d.Pos)
		scenarios = append(scenarios, goldenScenarios[name])
	}
	synctest.Test(t, func(t *testing.T) {
		b := withDisks{backend: newMemBank(t, scenarios...)}
		d.MaybeScanArgs(t, "storage", &b.server2)

		// Start between two ticks of the client, so that the command's timers do not tie with them.
		<-time.After(5 * time.Millisecond)
		code, out, errs = run(b)
	})
	return code, out, errs
}

// show formats a run for a golden file.
func show(code int, out, errs string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "exit %d\n", code)
	for _, stream := range []struct{ name, text string }{{"stdout", out}, {"stderr", errs}} {
		if stream.text != "" {
			fmt.Fprintf(&b, "-- %s\n%s", stream.name, stream.text)
		}
	}
	return b.String()
}

// checkJSON checks that a command with -o json printed exactly one value on stdout.
func checkJSON(t *testing.T, pos string, args []string, out string) {
	line := strings.Join(args, " ")
	if !strings.Contains(line, "-o json") || strings.Contains(line, "-o jsonl") || strings.Contains(line, "--help") {
		return
	}
	dec := json.NewDecoder(strings.NewReader(out))
	var v map[string]any
	if err := dec.Decode(&v); err != nil {
		t.Errorf("%s: stdout is not a JSON object: %v", pos, err)
	}
	if dec.More() {
		t.Errorf("%s: more than one JSON value on stdout", pos)
	}
}
