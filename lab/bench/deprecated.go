package bench

// This file is the comparison of the deprecated command raftbank bench compare, with the rows and
// JSON fields of version 0.1.0. raftlab bench compare uses compare.go.

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"strings"

	"raftbank/internal/frontend/report"
)

// sameWithin is the relative difference up to which neither side is called better.
const sameWithin = 0.02

// Comparison is the outcome of comparing two benchmark results.
type Comparison struct {
	A     string   `json:"a"` // A and B are the names of the result files
	B     string   `json:"b"`
	Rows  []Ratio  `json:"rows"`
	Notes []string `json:"notes"` // what makes the two hard to compare
}

// Ratio is one metric of two results. A value that one of them lacks is null, and so is the ratio.
type Ratio struct {
	Row    string   `json:"row,omitempty"` // the row's name, if suites are compared
	Figure string   `json:"figure"`
	Unit   string   `json:"unit"`
	A      *float64 `json:"a"`
	B      *float64 `json:"b"`
	RangeA *Range   `json:"range_a,omitempty"` // the range of the runs, if there are several
	RangeB *Range   `json:"range_b,omitempty"`
	Ratio  *float64 `json:"ratio"`            // B over A
	Better string   `json:"better,omitempty"` // a or b; "": undecided says why
	// Undecided says why neither side is better: within noise, too few runs, not comparable.
	Undecided string `json:"undecided,omitempty"`
}

// Range is the span of several runs.
type Range struct {
	Least float64 `json:"least"`
	Most  float64 `json:"most"`
}

// Why no side is called better.
const (
	withinNoise   = "within noise"
	tooFewRuns    = "too few runs"
	notComparable = "not comparable"
)

// Results is a file of results: one run, or a suite.
type Results struct {
	Run   *report.Bench
	Suite *Suite
}

// ReadResults reads a result file of bench or bench suite. It fails if the file cannot be read or
// has neither format.
func ReadResults(name string) (Results, error) {
	b, err := os.ReadFile(name)
	if err != nil {
		return Results{}, err
	}
	var which struct {
		Rows      *json.RawMessage `json:"rows"`
		LatencyUs *json.RawMessage `json:"latency_us"`
	}
	if err := json.Unmarshal(b, &which); err != nil {
		return Results{}, fmt.Errorf("%s: %w", name, err)
	}
	var r Results
	switch {
	case which.Rows != nil:
		r.Suite = &Suite{}
		err = json.Unmarshal(b, r.Suite)
	case which.LatencyUs != nil:
		r.Run = &report.Bench{}
		err = json.Unmarshal(b, r.Run)
	default:
		err = fmt.Errorf("%s is not a result of bench or bench suite", name)
	}
	return r, err
}

// Ratios compares two runs or two suites. It fails if one result is a run and the other a suite, or
// if the suites have no row in common.
func Ratios(a, b Results) (Comparison, error) {
	out := Comparison{Rows: []Ratio{}, Notes: []string{}}
	switch {
	case a.Run != nil && b.Run != nil:
		out.Rows = ratiosOf(a.Run, b.Run)
		out.Notes = differences(a.Run, b.Run)
	case a.Suite != nil && b.Suite != nil:
		if a.Suite.Quick != b.Suite.Quick {
			out.Notes = append(out.Notes, "only one of the two is a quick run")
		}
		if a.Suite.Growth != b.Suite.Growth {
			out.Notes = append(out.Notes, "only one of the two is the table of growth")
		}
		out.Notes = append(out.Notes, versionNotes(a.Suite.Versions, b.Suite.Versions)...)
		out.Notes = append(out.Notes, machineNotes(&a.Suite.Machine, &b.Suite.Machine)...)
		var notes rowNotes
		for i := range a.Suite.Rows {
			for j := range b.Suite.Rows {
				if x, y := &a.Suite.Rows[i], &b.Suite.Rows[j]; x.Name == y.Name {
					out.Rows = append(out.Rows, suiteRatio(x, y))
					if len(x.Runs) > 0 && len(y.Runs) > 0 {
						notes.add(x.Name, configNotes(&x.Runs[0].Config, &y.Runs[0].Config))
					}
				}
			}
		}
		out.Notes = append(out.Notes, notes.lines(len(out.Rows))...)
		if len(out.Rows) == 0 {
			return out, fmt.Errorf("the two suites have no row in common")
		}
	default:
		return out, fmt.Errorf("one file is a run and the other a suite: compare two runs or two suites")
	}
	return out, nil
}

// suiteRatio compares the medians of a row, and decides by the ranges of its runs.
func suiteRatio(x, y *SuiteRow) Ratio {
	r := ratioOf(x.Figure, x.Unit, lessIsBetter(x.Unit), median(x), median(y))
	r.Row = x.Name
	if r.Ratio == nil {
		return r
	}
	spanX, spanY := span(x.Values), span(y.Values)
	r.RangeA, r.RangeB = &spanX, &spanY
	switch {
	case min(len(x.Values), len(y.Values)) < fewestRuns:
		r.Better, r.Undecided = "", tooFewRuns
	case spanX.Least <= spanY.Most && spanY.Least <= spanX.Most:
		r.Better, r.Undecided = "", withinNoise
	}
	return r
}

// median returns a row's median, or nil if all its runs failed.
func median(r *SuiteRow) *float64 {
	if len(r.Values) == 0 {
		return nil
	}
	return &r.Median
}

func span(values []float64) Range {
	return Range{Least: slices.Min(values), Most: slices.Max(values)}
}

// rowNotes collects the differences between the rows of two suites. It groups them by text, because
// most differences apply to every row.
type rowNotes struct {
	texts []string
	rows  map[string][]string
}

func (n *rowNotes) add(row string, notes []string) {
	if n.rows == nil {
		n.rows = map[string][]string{}
	}
	for _, text := range notes {
		if n.rows[text] == nil {
			n.texts = append(n.texts, text)
		}
		n.rows[text] = append(n.rows[text], row)
	}
}

// lines returns one line for each note. A note that does not apply to all rows lists its rows.
func (n *rowNotes) lines(all int) []string {
	var out []string
	for _, text := range n.texts {
		if rows := n.rows[text]; len(rows) < all {
			text += " (row " + strings.Join(rows, ", ") + ")"
		}
		out = append(out, text)
	}
	return out
}

// lessIsBetter reports whether lower values are better for a metric with this unit.
func lessIsBetter(unit string) bool { return unit == "us" || unit == "s" || unit == "bytes" }

// ratiosOf compares single runs: their difference cannot be distinguished from noise, so no side is
// called better.
func ratiosOf(a, b *report.Bench) []Ratio {
	bytes := func(v *uint64) *float64 {
		if v == nil {
			return nil
		}
		f := float64(*v)
		return &f
	}
	var out []Ratio
	if a.Committed > 0 || b.Committed > 0 {
		out = append(out, ratioOf("transfers per second", "1/s", false, &a.TPS, &b.TPS))
		out = append(out, latencyRatios("latency", &a.LatencyUs, &b.LatencyUs)...)
	}
	if x, y := readsOf(a), readsOf(b); x.Committed > 0 || y.Committed > 0 {
		out = append(out, ratioOf("reads per second", "1/s", false, &x.TPS, &y.TPS))
		out = append(out, latencyRatios("latency of reads", &x.LatencyUs, &y.LatencyUs)...)
	}
	out = append(out,
		ratioOf("CPU per transfer, servers", "us", true, a.CPUUsPerTransfer.Servers, b.CPUUsPerTransfer.Servers),
		ratioOf("CPU per transfer, client", "us", true, a.CPUUsPerTransfer.Client, b.CPUUsPerTransfer.Client),
		ratioOf("resident, servers", "bytes", true, bytes(a.RSSBytes), bytes(b.RSSBytes)),
		ratioOf("log per transfer", "bytes", true, a.LogBytesPerTransfer, b.LogBytesPerTransfer),
		ratioOf("syncs per transfer", "", true, a.SyncsPerTransfer, b.SyncsPerTransfer))
	for i := range out {
		if out[i].Better != "" {
			out[i].Better, out[i].Undecided = "", tooFewRuns
		}
	}
	return out
}

// latencyRatios compares the latencies of answered requests. If a run had no answers, its latency
// is missing rather than 0.
func latencyRatios(name string, x, y *report.LatencyUs) []Ratio {
	us := func(l *report.LatencyUs, v float64) *float64 {
		if l.Max == 0 {
			return nil
		}
		return &v
	}
	var out []Ratio
	for _, f := range []struct {
		name string
		a, b float64
	}{
		{"mean", x.Mean, y.Mean}, {"p50", float64(x.P50), float64(y.P50)}, {"p95", float64(x.P95), float64(y.P95)},
		{"p99", float64(x.P99), float64(y.P99)}, {"p99.9", float64(x.P999), float64(y.P999)}, {"max", float64(x.Max), float64(y.Max)},
	} {
		out = append(out, ratioOf(name+", "+f.name, "us", true, us(x, f.a), us(y, f.b)))
	}
	return out
}

// readsOf returns the metrics of a run's reads, or zeros if it had none.
func readsOf(b *report.Bench) *report.KindPerformance {
	for i := range b.Kinds {
		if b.Kinds[i].Kind == "read" {
			return &b.Kinds[i]
		}
	}
	return &report.KindPerformance{}
}

// ratioOf compares two values, as if there were no noise.
func ratioOf(figure, unit string, less bool, a, b *float64) Ratio {
	r := Ratio{Figure: figure, Unit: unit, A: a, B: b}
	if a == nil || b == nil || *a == 0 || *b == 0 {
		r.Undecided = notComparable
		return r
	}
	ratio := *b / *a
	r.Ratio = &ratio
	switch {
	case math.Abs(ratio-1) <= sameWithin:
		r.Undecided = withinNoise
	case (ratio > 1) != less:
		r.Better = "b"
	default:
		r.Better = "a"
	}
	return r
}

// differences says what makes two runs hard to compare.
func differences(a, b *report.Bench) []string {
	notes := []string{}
	if a.System != b.System {
		notes = append(notes, fmt.Sprintf("system: %s and %s", a.System, b.System))
	}
	for which, r := range map[string]*report.Bench{"first": a, "second": b} {
		if r.Error != nil {
			notes = append(notes, fmt.Sprintf("the %s run failed: %s", which, r.Error.Message))
		}
	}
	slices.Sort(notes)
	notes = append(notes, configNotes(&a.Config, &b.Config)...)
	notes = append(notes, versionNotes(a.Versions, b.Versions)...)
	return append(notes, machineNotes(&a.Machine, &b.Machine)...)
}

// configNotes lists the differences between two runs in their load and their bank's configuration.
func configNotes(x, y *report.BenchConfig) []string {
	var notes []string
	differ := func(what string, x, y any) {
		if x != y {
			notes = append(notes, fmt.Sprintf("%s: %v and %v", what, x, y))
		}
	}
	yesNo := map[bool]string{true: "yes", false: "no"}
	differ("clients", x.Clients, y.Clients)
	differ("batch", x.Batch, y.Batch)
	differ("in flight", x.InFlight, y.InFlight)
	differ("rate", x.Rate, y.Rate)
	differ("queue", x.Queue, y.Queue)
	differ("deadline in ms", x.DeadlineMs, y.DeadlineMs)
	differ("cross-shard percent", crossText(x.CrossPercent), crossText(y.CrossPercent))
	differ("skew", x.Skew, y.Skew)
	differ("hot accounts", x.Hot, y.Hot)
	differ("reads percent", x.ReadsPercent, y.ReadsPercent)
	differ("seed", x.Seed, y.Seed)
	differ("shards", x.Shards, y.Shards)
	differ("replicas", x.Replicas, y.Replicas)
	differ("accounts", x.Accounts, y.Accounts)
	differ("opening balance", x.OpeningBalance, y.OpeningBalance)
	differ("warm-up in ms", x.WarmupMs, y.WarmupMs)
	differ("window in ms", x.DurationMs, y.DurationMs)
	differ("a bank of its own", yesNo[x.Spawned], yesNo[y.Spawned])
	differ("GOMAXPROCS of servers", x.ServerProcs, y.ServerProcs)
	differ("log segments in MiB", x.LogSegmentMiB, y.LogSegmentMiB)
	return notes
}

// versionNotes lists the versions that differ, including versions that only one side reports.
func versionNotes(a, b map[string]string) []string {
	names := maps.Clone(a)
	if names == nil {
		names = map[string]string{}
	}
	maps.Copy(names, b)
	var notes []string
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if a[name] != b[name] {
			notes = append(notes, fmt.Sprintf("version, %s: %s and %s", name, cmp.Or(a[name], "unknown"), cmp.Or(b[name], "unknown")))
		}
	}
	return notes
}

func crossText(p *int) string {
	if p == nil {
		return "as pairs fall"
	}
	return fmt.Sprint(*p)
}

// busyAbove is the load average per core above which the machine counts as busy with other work.
const busyAbove = 0.5

func machineNotes(a, b *report.BenchMachine) []string {
	var notes []string
	if a.CPU != b.CPU || a.Cores != b.Cores {
		notes = append(notes, fmt.Sprintf("machines: %d x %s and %d x %s", a.Cores, a.CPU, b.Cores, b.CPU))
	}
	return append(append(notes, busyNote("first", a)...), busyNote("second", b)...)
}

func busyNote(which string, m *report.BenchMachine) []string {
	if m.Load1m == nil || *m.Load1m <= busyAbove*float64(m.Cores) {
		return nil
	}
	return []string{fmt.Sprintf("the machine was busy before the %s run: load average %.1f on %d cores", which, *m.Load1m, m.Cores)}
}
