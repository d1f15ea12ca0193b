package ci

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// preamble sets up the runner as .ci/run does. Each stage prints its name if it runs to its end.
const preamble = `set -euo pipefail
stages="good good passes
bad bad fails unless FIXED is set
absent absent skips
rare rare is unsupported
editor editor changes the tree
setup setup is repeated"
good() { echo ran good; }
bad() { test -n "${FIXED:-}"; echo ran bad; }
absent() { skip "no such device"; echo ran absent; }
rare() { unsupported "no such kernel"; echo ran rare; }
editor() { touch edited; echo ran editor; }
setup() { echo ran setup; }
repeated=setup inputs=${INPUTS:-} settings=${SETTINGS:-default} toolchain=${TOOLCHAIN:-go}
`

type repository struct {
	t         *testing.T
	dir, home string
	runner    string
}

func newRepository(t *testing.T) *repository {
	for _, tool := range []string{"bash", "git"} {
		if _, err := exec.LookPath(tool); err != nil || runtime.GOOS != "linux" {
			t.Skip("needs Linux with", tool)
		}
	}
	r := &repository{t: t, dir: t.TempDir(), home: t.TempDir(), runner: readScript(t, "runner")}
	r.change("git init -q && git config user.name test && git config user.email test@example.com")
	r.change("git commit -q --allow-empty -m first")
	return r
}

func readScript(t *testing.T, name string) string {
	text, err := os.ReadFile(filepath.Join("../../../.ci", name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func (r *repository) bash(script string, env ...string) (string, int) {
	cmd := exec.Command("bash", "-c", script)
	cmd.Dir = r.dir
	cmd.Env = append(env, "HOME="+r.home, "PATH="+os.Getenv("PATH"))
	out, _ := cmd.CombinedOutput() // the exit code tells
	return string(out), cmd.ProcessState.ExitCode()
}

func (r *repository) change(script string) {
	r.t.Helper()
	if out, code := r.bash(script); code != 0 {
		r.t.Fatalf("%s: exit %d\n%s", script, code, out)
	}
}

// expect runs a plan, and checks its exit code and which stages ran to their end.
func (r *repository) expect(plan string, wantCode int, wantRan string, env ...string) string {
	r.t.Helper()
	out, code := r.bash(preamble+r.runner+plan+"\nconclude", env...)
	var ran []string
	for _, m := range regexp.MustCompile(`(?m)^ran (\w+)`).FindAllStringSubmatch(out, -1) {
		ran = append(ran, m[1])
	}
	if code != wantCode || strings.Join(ran, " ") != wantRan {
		r.t.Fatalf("%s %s: exit %d after %s, want %d after [%s]\n%s", env, plan, code, ran, wantCode, wantRan, out)
	}
	return out
}

func TestRunContinuesAfterAFailureAndResumes(t *testing.T) {
	const plan = "run_stages setup bad good"
	r := newRepository(t)
	if out := r.expect(plan, 1, "setup good"); !strings.HasSuffix(out, " s: bad\n") {
		t.Errorf("the last line does not name the failed stage:\n%s", out)
	}
	r.expect(plan, 1, "setup")
	r.expect(plan, 0, "setup bad", "FIXED=1")
	r.expect(plan, 0, "setup")
}

// At idle priority, these tests would starve beside the other packages' tests.
const normalPriority = "chrt() { :; }; "

func TestBackgroundContinuesAfterAFailureAndResumes(t *testing.T) {
	const plan = normalPriority + "start_background bad good; run_stages setup; await_background"
	r := newRepository(t)
	r.expect(plan, 1, "setup good")
	r.expect(plan, 0, "setup bad", "FIXED=1")
}

func TestBackgroundFailureIsReportedWhenTheCurrentStageEnds(t *testing.T) {
	// The pipes make setup end after bad has failed, and keep the background busy until good has run.
	const plan = normalPriority + `mkfifo "$tmp/failed" "$tmp/resume"
bad() { echo the cause; false; }
editor() { echo >"$tmp/failed"; read -r <"$tmp/resume"; }
setup() { read -r <"$tmp/failed"; }
start_background bad editor; run_stages setup good; echo >"$tmp/resume"; await_background`
	out := newRepository(t).expect(plan, 1, "good")
	early, _, _ := strings.Cut(out, "ran good")
	if !strings.Contains(early, "the cause") || strings.Count(out, "FAILED in the background: bad") != 1 {
		t.Errorf("want one report of the failure, before the next stage:\n%s", out)
	}
}

func TestRunContinuesAfterItsFirstVerdict(t *testing.T) {
	const plan = "run_stages bad; first_verdict; run_stages setup"
	r := newRepository(t)
	failed := r.expect(plan, 1, "setup")
	passed := r.expect(plan, 0, "bad setup", "FIXED=1")
	if !strings.Contains(failed, " s: FAILED: bad\n") || !strings.Contains(passed, " s: passed\n") {
		t.Errorf("wrong verdicts:\n%s\n%s", failed, passed)
	}
}

func TestKilledBackgroundFailsTheRun(t *testing.T) {
	newRepository(t).expect(normalPriority+`bad() { kill -9 "$self"; }; start_background bad good; await_background`, 1, "")
}

func TestRecordIsForOneTreeAndItsSettings(t *testing.T) {
	const plan = "run_stages good"
	r := newRepository(t)
	r.expect(plan, 0, "good")
	r.expect(plan, 0, "good", "SETTINGS=full")
	r.expect(plan, 0, "good", "TOOLCHAIN=newer")
	r.change("git commit -q --allow-empty -m 'same tree'")
	r.expect(plan, 0, "")
	r.change("touch new && git add new && git commit -q -m 'other tree'")
	r.expect(plan, 0, "good")
}

func TestDirtyTreeNeitherWritesNorReadsRecords(t *testing.T) {
	r := newRepository(t)
	for range 2 {
		r.change("touch new")
		r.expect("run_stages good", 0, "good")
		r.change("rm new")
	}
	r.expect("run_stages good", 0, "good")
	r.change("touch new")
	r.expect("run_stages good", 0, "good")
}

func TestChangeDuringARunRecordsNothing(t *testing.T) {
	r := newRepository(t)
	for range 2 {
		r.expect("run_stages editor; rm edited; run_stages good", 0, "editor good")
	}
}

func TestSkippedStageIsNoPass(t *testing.T) {
	r := newRepository(t)
	r.expect("run_stages absent; conclude --allow-skips", 0, "absent")
	r.expect("run_stages absent", 1, "absent")
}

func TestUnsupportedStageNeitherFailsNorIsRemembered(t *testing.T) {
	r := newRepository(t)
	r.expect("run_stages rare", 0, "rare")
	r.expect("run_stages rare", 0, "rare")
}

func TestCITrustsNoRecordAndAFailureRemovesIt(t *testing.T) {
	r := newRepository(t)
	r.expect("run_stages good bad", 0, "good bad", "FIXED=1")
	r.expect("run_stages good bad", 1, "good", "CI=true")
	r.expect("run_stages good bad", 1, "")
}

func TestFullRunsEveryStage(t *testing.T) {
	parts := regexp.MustCompile(`(?s)\nstages="\\\n(.*?)".*\n(run_stages tools .*?)\n.*\n  full\)(.*?);;`).FindStringSubmatch(readScript(t, "run"))
	if parts == nil {
		t.Fatal("cannot find the table of stages and the plan of full in .ci/run")
	}
	planned := strings.Fields(parts[2] + parts[3])
	for line := range strings.Lines(parts[1]) {
		if stage := strings.Fields(line)[0]; !slices.Contains(planned, stage) {
			t.Errorf("full does not run the stage %s", stage)
		}
	}
}

// wordsAfter returns the sorted words that follow a pattern on the lines of a text.
func wordsAfter(pattern, text string) (words []string) {
	for _, m := range regexp.MustCompile(`(?:`+pattern+`) (.*)`).FindAllStringSubmatch(text, -1) {
		words = append(words, strings.Fields(m[1])...)
	}
	slices.Sort(words)
	return words
}

func TestWorkflowRunsTheStagesOfTheDefaultRun(t *testing.T) {
	plan := regexp.MustCompile(`(?s)\n(run_stages tools .*?\n).*\n  default\)(.*?);;`).FindStringSubmatch(readScript(t, "run"))
	if plan == nil {
		t.Fatal("cannot find the default plan in .ci/run")
	}
	want := wordsAfter("run_stages|start_background", plan[1]+plan[2])
	workflow := strings.ReplaceAll(readScript(t, "../.github/workflows/ci.yml"), "${{ matrix.stages }}", "")
	if got := wordsAfter("stages:|--allow-skips", workflow); !slices.Equal(got, want) {
		t.Errorf("the workflow runs %s, want %s", got, want)
	}
}
