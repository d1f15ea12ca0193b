package sim

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime/debug"
	"strings"
	"testing"

	"raftbank/lab/fixtures/skip"
)

// shortMs is a length of the safety phase that keeps these tests fast.
const shortMs = 10_000

func TestMain(m *testing.M) {
	debug.SetGCPercent(800) // as in raftlab: a simulated bank is small and makes much garbage
	os.Exit(m.Run())
}

// TestSeeds and the TestSeedsWith tests run a few short simulations. No checker may fail, and the
// report's counts must show that the feature under test was used. CI runs more and longer seeds
// with raftlab sim.
func TestSeeds(t *testing.T) {
	totals, seeds := Counts{}, uint64(20)
	if testing.Short() {
		seeds = 5
	}
	for seed := range seeds {
		r := Run(Options{Seed: seed, DurationMs: shortMs}, nil)
		totals.Add(r.Counts)
		if v := r.Violation; v != nil {
			t.Errorf("seed %d: %s at %d ms: %s\nrepeat: %s --trace", seed, v.Check, v.AtMs, v.Text, r.Repeat)
		}
	}
	if totals["transfer"]["committed"] == 0 || totals["bank"]["elections"] == 0 {
		t.Errorf("no transfer committed, or no leader was elected: %+v", totals)
	}
	t.Logf("%+v", totals)
}

func TestSeedsWithSplits(t *testing.T) {
	skip.Slow(t)
	totals := Counts{}
	for seed := range uint64(4) {
		o := Options{Seed: seed, DurationMs: shortMs, Splits: true}
		r := Run(o, nil)
		totals.Add(r.Counts)
		if v := r.Violation; v != nil {
			t.Errorf("seed %d: %s at %d ms: %s\nrepeat: %s --trace", seed, v.Check, v.AtMs, v.Text, r.Repeat)
		}
		if seed == 1 && Run(o, io.Discard).TraceHash != r.TraceHash {
			t.Errorf("seed %d has a different trace hash in a second run", seed)
		}
	}
	if totals["split"]["splits"] == 0 {
		t.Errorf("no bank was split: %+v", totals)
	}
}

func TestSeedsWithIDCheck(t *testing.T) {
	skip.Slow(t)
	totals := Counts{}
	for seed := range uint64(3) {
		r := Run(Options{Seed: seed, DurationMs: shortMs, Shards: 3, Splits: seed == 2, IDCheck: true}, nil)
		totals.Add(r.Counts)
		if v := r.Violation; v != nil {
			t.Errorf("seed %d: %s at %d ms: %s\nrepeat: %s --trace", seed, v.Check, v.AtMs, v.Text, r.Repeat)
		}
	}
	for _, what := range []string{"refused as reused", "generated ids reused after the outcome unknown", "races on an idle bank"} {
		if totals["id check"][what] == 0 {
			t.Errorf("the count %q is 0: %+v", what, totals["id check"])
		}
	}
}

func TestSeedsWithPacking(t *testing.T) {
	totals := Counts{}
	for seed := range uint64(3) {
		r := Run(Options{Seed: seed, DurationMs: shortMs, Splits: seed == 2, Pack: true}, nil)
		totals.Add(r.Counts)
		if v := r.Violation; v != nil {
			t.Errorf("seed %d: %s at %d ms: %s\nrepeat: %s --trace", seed, v.Check, v.AtMs, v.Text, r.Repeat)
		}
	}
	if totals["bank"]["history files packed"] == 0 {
		t.Errorf("no file was packed: %+v", totals)
	}
}

func TestSeedsWithBooks(t *testing.T) {
	skip.Slow(t)
	totals := Counts{}
	for seed := range uint64(3) {
		r := Run(Options{Seed: seed, DurationMs: shortMs, Splits: seed == 2, Books: true}, nil)
		totals.Add(r.Counts)
		if v := r.Violation; v != nil {
			t.Errorf("seed %d: %s at %d ms: %s\nrepeat: %s --trace", seed, v.Check, v.AtMs, v.Text, r.Repeat)
		}
	}
	if books := totals["books"]; books["completed: close"] == 0 || books["trial balances"] == 0 {
		t.Errorf("no period was closed, or no trial balance read: %+v", books)
	}
}

func TestSeedsChooseEveryCombinationOfOptions(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(20_000) {
		seen[Options{Seed: seed, Choose: true, DurationMs: shortMs}.Flags()] = true
		given := Options{Seed: seed, Choose: true, DurationMs: shortMs, Cards: true}
		if o := given.chosen(); !o.Cards || o.DurationMs != shortMs {
			t.Fatalf("seed %d has replaced a given option: %+v", seed, o)
		}
	}
	if len(seen) != 256 {
		t.Errorf("%d combinations of eight options, want 256", len(seen))
	}
}

func TestTracingChangesNothingWithAllOptions(t *testing.T) {
	o := Options{Seed: 1, DurationMs: shortMs, Splits: true, IDCheck: true, Rot: true, Books: true, Cards: true, Conditions: true, Actors: true}
	r := Run(o, nil)
	if v := r.Violation; v != nil {
		t.Errorf("%s at %d ms: %s\nrepeat: %s --trace", v.Check, v.AtMs, v.Text, r.Repeat)
	}
	if traced := Run(o, io.Discard); traced.TraceHash != r.TraceHash {
		t.Errorf("the trace hash is %s without tracing and %s with it, want them equal", r.TraceHash, traced.TraceHash)
	}
}

func TestPanicOutsideAnEventIsAViolation(t *testing.T) {
	b := newSteadyBank(t, millisecond, func(p *plan) { p.durationUs = shortMs * millisecond })
	b.load.order = []*content{nil} // the liveness phase panics on this nil pointer
	b.run()
	if !b.fired[CheckPanic] {
		t.Errorf("the violation is %v, want a panic", b.report.Violation)
	}
}

func TestDocsListEveryChecker(t *testing.T) {
	text, err := os.ReadFile("../../docs/internals/simulation.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range Checks() {
		if !strings.Contains(string(text), "| `"+string(c)+"` | ") {
			t.Errorf("docs/internals/simulation.md has no row for the checker %s", c)
		}
	}
}

// hashesEnv marks the child process of TestSameSeedSameTraceInAnotherProcess, which only prints its
// hashes.
const hashesEnv = "RAFTBANK_SIM_HASHES"

// traceHashes runs five seeds and returns their trace hashes, one per line.
func traceHashes() string {
	var b strings.Builder
	for seed := range uint64(5) {
		fmt.Fprintf(&b, "hash %d %s\n", seed, Run(Options{Seed: seed, DurationMs: 5_000}, nil).TraceHash)
	}
	return b.String()
}

func TestSameSeedSameTraceInAnotherProcess(t *testing.T) {
	if os.Getenv(hashesEnv) != "" {
		fmt.Print(traceHashes())
		return
	}
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(exe, "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), hashesEnv+"=1")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if want := traceHashes(); !strings.Contains(string(out), want) {
		t.Errorf("the trace hashes differ; this process:\n%sthe child process:\n%s", want, out)
	}
}

func TestSameSeedSameTrace(t *testing.T) {
	for seed := range uint64(5) {
		o := Options{Seed: seed, DurationMs: 5_000}
		// Tracing must not change the run.
		a, b := Run(o, nil), Run(o, io.Discard)
		if a.TraceHash != b.TraceHash {
			t.Errorf("seed %d: the trace hash is %s without tracing and %s with it, want them equal", seed, a.TraceHash, b.TraceHash)
		}
	}
}
