package sim

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"
	"time"
)

// shortMs keeps a run of the ordinary tests small.
const shortMs = 10_000

var regressions = flag.Bool("regressions", false, "run the seeds of testdata/seeds.txt, as CI does")

func TestMain(m *testing.M) {
	debug.SetGCPercent(800) // as in raftlab: a simulated bank is small and makes much garbage
	os.Exit(m.Run())
}

// TestSeeds is a smoke test. CI runs more and longer seeds with raftlab sim.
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
		t.Errorf("nothing happened: %+v", totals)
	}
	t.Logf("%+v", totals)
}

// TestSeedsWithSplits is a smoke test too.
func TestSeedsWithSplits(t *testing.T) {
	totals := Counts{}
	for seed := range uint64(4) {
		o := Options{Seed: seed, DurationMs: shortMs, Splits: true}
		r := Run(o, nil)
		totals.Add(r.Counts)
		if v := r.Violation; v != nil {
			t.Errorf("seed %d: %s at %d ms: %s\nrepeat: %s --trace", seed, v.Check, v.AtMs, v.Text, r.Repeat)
		}
		if seed == 1 && Run(o, io.Discard).TraceHash != r.TraceHash {
			t.Errorf("seed %d has another trace hash in a second run", seed)
		}
	}
	if totals["split"]["splits"] == 0 {
		t.Errorf("no bank was split: %+v", totals)
	}
}

// TestSeedsWithIDCheck is a smoke test too.
func TestSeedsWithIDCheck(t *testing.T) {
	totals := Counts{}
	for seed := range uint64(3) {
		r := Run(Options{Seed: seed, DurationMs: shortMs, Shards: 3, Splits: seed == 2, IDCheck: true}, nil)
		totals.Add(r.Counts)
		if v := r.Violation; v != nil {
			t.Errorf("seed %d: %s at %d ms: %s\nrepeat: %s --trace", seed, v.Check, v.AtMs, v.Text, r.Repeat)
		}
	}
	if totals["id check"]["refused as reused"] == 0 {
		t.Errorf("no reused id was refused: %+v", totals)
	}
}

// TestSeedsWithPacking is a smoke test too.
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

// TestSeedsWithBooks is a smoke test too.
func TestSeedsWithBooks(t *testing.T) {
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

// TestSeedsThatFoundSomething runs the seeds of testdata/seeds.txt. Without -regressions it only
// checks the file's syntax.
func TestSeedsThatFoundSomething(t *testing.T) {
	text, err := os.ReadFile("testdata/seeds.txt")
	if err != nil {
		t.Fatal(err)
	}
	listed := 0
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if len(fields) == 0 || fields[0] == "#" {
			continue
		}
		o, err := regression(fields)
		if err != nil {
			t.Fatalf("testdata/seeds.txt: %q: %v", line, err)
		}
		listed++
		if !*regressions {
			continue
		}
		r := Run(o, nil)
		if v := r.Violation; v != nil {
			t.Errorf("seed %d: %s at %d ms: %s\nrepeat: %s --trace", o.Seed, v.Check, v.AtMs, v.Text, r.Repeat)
		}
	}
	if listed == 0 {
		t.Error("testdata/seeds.txt names no seed")
	}
}

// regression reads seed, flags and what was found.
func regression(fields []string) (Options, error) {
	if len(fields) < 3 {
		return Options{}, errors.New("want a seed, flags or -, and what it found")
	}
	seed, err := strconv.ParseUint(fields[0], 10, 64)
	if err != nil {
		return Options{}, err
	}
	o := Options{Seed: seed}
	if fields[1] == "-" {
		return o, nil
	}
	for _, flag := range strings.Split(fields[1], "--")[1:] {
		name, value, _ := strings.Cut(flag, "=")
		n, err := strconv.Atoi(value)
		switch {
		case name == "faults":
			o.Faults, err = strings.Split(value, ","), nil
		case name == "splits":
			o.Splits, err = true, nil
		case name == "id-check":
			o.IDCheck, err = true, nil
		case name == "books":
			o.Books, err = true, nil
		case name == "cards":
			o.Cards, err = true, nil
		case name == "rot":
			o.Rot, err = true, nil
		case name == "pack":
			o.Pack, err = true, nil
		case name == "shards":
			o.Shards = n
		case name == "replicas":
			o.Replicas = n
		case name == "clients":
			o.Clients = n
		case name == "duration":
			var d time.Duration
			d, err = time.ParseDuration(value)
			o.DurationMs = d.Milliseconds()
		default:
			return o, fmt.Errorf("unknown flag %q", flag)
		}
		if err != nil {
			return o, err
		}
	}
	return o, o.Validate()
}

// TestDocumentsNameCheckers keeps the table of the documents complete.
func TestDocumentsNameCheckers(t *testing.T) {
	text, err := os.ReadFile("../../docs/internals/testing.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range Checks() {
		if !strings.Contains(string(text), "| `"+string(c)+"` | ") {
			t.Errorf("docs/internals/testing.md lacks a line of %s", c)
		}
	}
}

// hashesEnv makes TestSameSeedSameTrace print hashes for its other half, in another process.
const hashesEnv = "RAFTBANK_SIM_HASHES"

// traceHashes are those of some seeds, one a line.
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
		t.Errorf("this process has\n%sthe other\n%s", want, out)
	}
}

func TestSameSeedSameTrace(t *testing.T) {
	for seed := range uint64(5) {
		o := Options{Seed: seed, DurationMs: 5_000}
		// The story must not change what happens.
		a, b := Run(o, nil), Run(o, io.Discard)
		if a.TraceHash != b.TraceHash {
			t.Errorf("seed %d: trace hash %s, then %s", seed, a.TraceHash, b.TraceHash)
		}
	}
}
