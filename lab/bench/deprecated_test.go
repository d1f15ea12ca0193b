package bench

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftbank/client"
	"raftbank/internal/frontend/report"
)

func sample() *report.Bench {
	cpu, ok := 2.5, true
	return &report.Bench{
		System: "raftbank", Started: "2026-01-02T03:04:05Z", Seconds: 2, Committed: 2468, TPS: 1234,
		Aborted:          map[string]int{"insufficient_funds": 3},
		LatencyUs:        report.LatencyUs{Mean: 400, P50: 350, P95: 700, P99: 9000, P999: 20_000, Max: 30_000},
		Kinds:            []report.KindPerformance{{Kind: "intra", Committed: 2468, TPS: 1234}},
		Config:           report.BenchConfig{Clients: 3, Batch: 7, InFlight: 1, Shards: 1, Replicas: 3},
		Versions:         map[string]string{"raftbank": "0.1.0 <b>"},
		Machine:          report.BenchMachine{CPU: "a processor", Cores: 2},
		CPUUsPerTransfer: report.BenchCPU{Servers: &cpu}, ConservationOK: &ok,
		Timeline:     []report.BenchSlice{{AtMs: 1000, TPS: 1000, Committed: 1000, P50Us: 300, P99Us: 900}, {AtMs: 2000, TPS: 1468, Committed: 1468}},
		Distribution: []report.BenchQuantile{{Percent: 0, Us: 100}, {Percent: 50, Us: 350}, {Percent: 100, Us: 30_000}},
	}
}

func write(t *testing.T, name string, v any) string {
	t.Helper()
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, b, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func read(t *testing.T, v any) Results {
	t.Helper()
	r, err := ReadResults(write(t, "r.json", v))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestRatiosRuns(t *testing.T) {
	b := sample()
	b.TPS, b.LatencyUs.P50, b.LatencyUs.P95, b.Config.Batch = 2468, 700, 705, 8
	b.Config.Queue, b.Config.Seed, b.Config.DeadlineMs = 3, 5, 100
	b.Versions["servers"] = "0.2.0"
	busy := 3.0
	b.Machine.Load1m = &busy
	v, err := Ratios(read(t, sample()), read(t, b))
	if err != nil {
		t.Fatal(err)
	}
	by := map[string]Ratio{}
	for _, r := range v.Rows {
		by[r.Figure] = r
	}
	for figure, want := range map[string]struct {
		ratio     float64
		undecided string
	}{
		"transfers per second": {2, tooFewRuns}, "latency, p50": {2, tooFewRuns}, "latency, p95": {705.0 / 700, withinNoise},
		"CPU per transfer, servers": {1, withinNoise},
	} {
		if r := by[figure]; r.Ratio == nil || *r.Ratio != want.ratio || r.Better != "" || r.Undecided != want.undecided {
			t.Errorf("%s: %+v, want %+v", figure, r, want)
		}
	}
	if r := by["syncs per transfer"]; r.Ratio != nil || r.A != nil {
		t.Errorf("a figure that was not measured was compared: %+v", r)
	}
	want := []string{"batch: 7 and 8", "queue: 0 and 3", "deadline in ms: 0 and 100", "seed: 0 and 5", "version, servers: unknown and 0.2.0",
		"the machine was busy before the second run: load average 3.0 on 2 cores"}
	if !slices.Equal(v.Notes, want) {
		t.Errorf("notes: %q, want %q", v.Notes, want)
	}
	nothing := sample()
	nothing.Committed, nothing.TPS, nothing.LatencyUs = 0, 0, report.LatencyUs{}
	nothing.Error = &client.Error{Message: "server 2 ended"}
	v, err = Ratios(read(t, sample()), read(t, nothing))
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range v.Rows[:7] {
		if r.Ratio != nil || r.Better != "" || r.Undecided != notComparable {
			t.Errorf("with a run that committed nothing: %+v; want it to be not comparable", r)
		}
	}
	if len(v.Notes) == 0 || v.Notes[0] != "the second run failed: server 2 ended" {
		t.Errorf("notes: %q; want the failure of the second run first", v.Notes)
	}
	reads := &report.Bench{Kinds: []report.KindPerformance{{Kind: "read", Committed: 10, TPS: 5, LatencyUs: report.LatencyUs{P50: 7, Max: 9}}}}
	if v, err := Ratios(read(t, reads), read(t, reads)); err != nil || v.Rows[0].Figure != "reads per second" || *v.Rows[0].Ratio != 1 {
		t.Errorf("reads: %+v, %v; want reads per second with a ratio of 1", v, err)
	}
}

// TestRatiosNeedEnoughDisjointRuns checks that different medians alone give no verdict. A side is
// better only if there are enough runs, and their ranges do not overlap.
func TestRatiosNeedEnoughDisjointRuns(t *testing.T) {
	row := func(unit string, values ...float64) *SuiteRow {
		return &SuiteRow{Unit: unit, Values: values, Median: Median(values)}
	}
	for _, test := range []struct {
		a, b              *SuiteRow
		better, undecided string
	}{
		{row("1/s", 100, 130, 131), row("1/s", 140, 150, 160), "b", ""},
		{row("us", 100, 130, 131), row("us", 140, 150, 160), "a", ""},
		{row("1/s", 100, 110, 145), row("1/s", 140, 150, 160), "", withinNoise},
		{row("1/s", 100, 110, 140), row("1/s", 140, 150, 160), "", withinNoise},
		{row("1/s", 1000, 1001, 1002), row("1/s", 1010, 1011, 1012), "", withinNoise},
		{row("1/s", 100, 110), row("1/s", 200, 210, 220), "", tooFewRuns},
		{row("1/s", 0, 0, 0), row("1/s", 200, 210, 220), "", notComparable},
		{row("1/s"), row("1/s", 200, 210, 220), "", notComparable},
	} {
		if r := suiteRatio(test.a, test.b); r.Better != test.better || r.Undecided != test.undecided {
			t.Errorf("%v and %v: got %+v, want better %q and undecided %q", test.a.Values, test.b.Values, r, test.better, test.undecided)
		}
	}
	var notes rowNotes
	notes.add("one", []string{"seed: 1 and 2", "batch: 1 and 2"})
	notes.add("two", []string{"seed: 1 and 2"})
	if got := notes.lines(2); !slices.Equal(got, []string{"seed: 1 and 2", "batch: 1 and 2 (row one)"}) {
		t.Errorf("notes: %q; want the seed for all rows, and the batch for row one", got)
	}
}

func TestRatiosSuites(t *testing.T) {
	suite := func(p50, tps float64, name string) *Suite {
		return &Suite{Rows: []SuiteRow{
			{Name: "one", Figure: "latency, p50", Unit: unitUs, Median: p50, Values: []float64{p50, p50, p50}},
			{Name: name, Figure: "transfers per second", Unit: unitRate, Median: tps, Values: []float64{tps, tps, tps}},
		}}
	}
	v, err := Ratios(read(t, suite(400, 1000, "batches")), read(t, suite(200, 500, "batches")))
	if err != nil || len(v.Rows) != 2 {
		t.Fatalf("got %+v, %v; want two rows", v, err)
	}
	if a, b := v.Rows[0], v.Rows[1]; a.Row != "one" || *a.Ratio != 0.5 || a.Better != "b" || *b.Ratio != 0.5 || b.Better != "a" {
		t.Errorf("got %+v, want two ratios of 0.5, with b better in row one and a better in the other row", v.Rows)
	}
	if v, err := Ratios(read(t, suite(1, 1, "batches")), read(t, suite(1, 1, "shards"))); err != nil || len(v.Rows) != 1 {
		t.Errorf("one row in common: %+v, %v; want one row", v, err)
	}
	none := &Suite{Rows: []SuiteRow{}}
	if _, err := Ratios(read(t, none), read(t, none)); err == nil {
		t.Error("suites without rows were compared")
	}
	if _, err := Ratios(read(t, sample()), read(t, none)); err == nil {
		t.Error("a run and a suite were compared")
	}
}

func TestReadResultsRefusesInvalidFiles(t *testing.T) {
	if _, err := ReadResults(filepath.Join(t.TempDir(), "none.json")); err == nil {
		t.Error("a file that is not there was read")
	}
	if _, err := ReadResults(write(t, "other.json", map[string]int{"x": 1})); err == nil || !strings.Contains(err.Error(), "is not a result") {
		t.Errorf("another file: %v; want an error that it is not a result", err)
	}
	if _, err := ReadResults(write(t, "text.json", "hello")); err == nil {
		t.Error("a text was read")
	}
}
