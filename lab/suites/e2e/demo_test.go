//go:build e2e

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"raftbank/lab/fixtures/process"
)

// demoBound is how long the demo may take on a loaded machine; it aims at 25 s.
const demoBound = 90 * time.Second

// TestDemo runs the demo without input, to its end and killed with kill -9 in the middle: none of its servers is left.
func TestDemo(t *testing.T) {
	for _, until := range []string{"", "[4/7]"} {
		temp := t.TempDir()
		demo, err := process.Start(binary, filepath.Join(t.TempDir(), "log"), []string{"TMPDIR=" + temp}, "demo")
		if err != nil {
			t.Fatal(err)
		}
		defer demo.Kill()
		demo.EndInput()
		servers := func() string {
			out, _ := exec.Command("pgrep", "-f", "--", "--config "+temp).Output() // an error: there are none
			return strings.TrimSpace(string(out))
		}
		await := func(bound time.Duration, what string, done func() bool) {
			t.Helper()
			if _, err := process.Await(bound, what, func() (bool, string) { return done(), servers() }); err != nil {
				t.Fatal(err)
			}
		}
		await(demoBound, "nine servers run", func() bool { return strings.Count(servers(), "\n") == 8 })
		if until != "" {
			await(demoBound, "the demo says "+until, func() bool { return strings.Contains(demo.Log(), until) })
			demo.Kill()
		}
		await(demoBound, "the demo ends", func() bool { return !demo.Running() })
		await(5*time.Second, "the demo's servers end", func() bool { return servers() == "" })
		if left, _ := os.ReadDir(temp); until == "" && (demo.ExitCode() != 0 || len(left) > 0) {
			t.Errorf("exit %d, and left behind: %v\n%s", demo.ExitCode(), left, demo.Log())
		}
	}
}

// TestLessonsRun runs every lesson of the examples in the demo, as docs/internals/labs.md says. Each ends with the check.
func TestLessonsRun(t *testing.T) {
	lessons, err := filepath.Glob("../../../examples/lessons/*.txt")
	if err != nil || len(lessons) == 0 {
		t.Fatalf("no lessons: %v", err)
	}
	for _, path := range lessons {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		o := command(t, string(text), "demo", "--acts=false", "--marketplace=false")
		want(t, o, 0, "none lost, none added. No money is in transit.                 OK")
		for _, bad := range []string{"unknown command", "VIOLATION", "FAILED", "panic"} {
			if strings.Contains(o.Out+o.Err, bad) {
				t.Errorf("%s says %q\n%s", path, bad, o)
			}
		}
	}
}
