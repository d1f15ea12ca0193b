//go:build e2e

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/process"
	"raftbank/lab/fixtures/transcript"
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

// TestUnavailableMeansUnavailable pays right after a leader has lost its followers, as a course's file
// does. A leader that had not stepped down yet would log the transfer, and commit it later.
func TestUnavailableMeansUnavailable(t *testing.T) {
	demo := newDesk(t)("exec raftbank demo --acts=false", transcript.SyncRaftbank)
	demo.Run("")
	run := func(line string) string { return strings.Join(demo.Run(line), "\n") }
	followersOfC1 := regexp.MustCompile(`C1 .* ([1-3]), ([1-3]) follow`)
	for _, c := range []struct{ fault, repair string }{{"Kill FOLLOWERS", "Restart C1"}, {"Partition 1|2|3", "Heal"}} {
		require.Contains(t, run("Transfer 3 4 1"), "COMMITTED") // the client now knows the leader
		followers := followersOfC1.FindStringSubmatch(run("Leaders"))
		require.NotNil(t, followers)
		fault := strings.Replace(c.fault, "FOLLOWERS", followers[1]+" "+followers[2], 1)

		require.Contains(t, run(fault), "unavailable until a majority is back")
		require.Contains(t, run("Transfer 1 2 5"), "UNAVAILABLE", fault)
		run(c.repair)
		require.Contains(t, run("PrintBalance 1"), "balance 10", fault)
	}
}
