package bench

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"

	"raftbank/internal/frontend/report"
)

// fewestRuns is the number of runs that each side needs before one can be called better. With three
// runs each, two equal systems have disjoint ranges by chance in one comparison of ten. With one
// run each, they always do.
const fewestRuns = 3

// Read reads a result file of bench suite or of raftbank bench. A single run becomes a table with
// one row. It fails if the file cannot be read or has neither format.
func Read(name string) (*Suite, error) {
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	s, run := &Suite{}, report.Bench{}
	if err := json.Unmarshal(text, s); err == nil && len(s.Rows) > 0 {
		return s, nil
	}
	if err := json.Unmarshal(text, &run); err != nil || run.Config.Clients == 0 {
		return nil, fmt.Errorf("%s is not a result of bench or bench suite", name)
	}
	s.Machine, s.Versions = run.Machine, run.Versions
	s.Rows = []SuiteRow{{Name: "run", Figure: "transfers per second", Unit: unitRate, Values: []float64{run.TPS}, Median: run.TPS, Runs: []report.Bench{run}}}
	return s, nil
}

// Compare prints the medians of the rows that two tables have in common, and the ratios of their
// other metrics. It then lists differences in load, machine and versions. It fails if the tables
// have no row in common.
func Compare(w io.Writer, a, b *Suite) error {
	var rows [][]string
	notes := map[string]bool{}
	for i := range a.Rows {
		x := &a.Rows[i]
		at := slices.IndexFunc(b.Rows, func(r SuiteRow) bool { return r.Name == x.Name })
		if at < 0 {
			continue
		}
		y := &b.Rows[at]
		row := []string{x.Name, x.Figure, FigureText(x.Median), FigureText(y.Median), x.Unit, ratioText(x.Median, y.Median), better(x, y)}
		for j, m := range y.Medians() {
			row = append(row, ratioText(x.Medians()[j], m))
		}
		rows = append(rows, row)
		if len(x.Runs) > 0 && len(y.Runs) > 0 {
			differ(notes, x.Runs[0].Config, y.Runs[0].Config)
		}
	}
	if len(rows) == 0 {
		return fmt.Errorf("the two results have no row in common")
	}
	a.Machine.Load1m, b.Machine.Load1m = nil, nil // it always differs
	differ(notes, a.Machine, b.Machine)
	differ(notes, a.Versions, b.Versions)
	Table(w, append([]string{"row", "figure", ">a", ">b", "unit", ">b/a", "better"}, MedianNames...), rows)
	for _, note := range slices.Sorted(maps.Keys(notes)) {
		_, _ = fmt.Fprintln(w, "they differ in", note)
	}
	return nil
}

func ratioText(a, b float64) string {
	if a == 0 || b == 0 {
		return "-"
	}
	return fmt.Sprintf("%.2f", b/a)
}

// better returns the better side, "a" or "b", if both have enough runs and their ranges do not
// overlap. Otherwise it returns the reason why there is no verdict.
func better(x, y *SuiteRow) string {
	if min(len(x.Values), len(y.Values)) < fewestRuns {
		return "too few runs"
	}
	low, high := "a", "b" // the sides with the lower and the higher values
	if slices.Min(x.Values) > slices.Max(y.Values) {
		low, high = high, low
	} else if slices.Max(x.Values) >= slices.Min(y.Values) {
		return "within noise"
	}
	if x.Unit == unitRate || x.Unit == unitRatio {
		return high
	}
	return low
}

// differ notes the fields in which two values differ, by their names in JSON.
func differ(notes map[string]bool, a, b any) {
	fields := func(v any) (m map[string]any) {
		text, _ := json.Marshal(v) // plain structs always marshal
		_ = json.Unmarshal(text, &m)
		return m
	}
	x, y := fields(a), fields(b)
	names := maps.Clone(y)
	maps.Copy(names, x)
	for name := range names {
		if fmt.Sprint(x[name]) != fmt.Sprint(y[name]) {
			notes[fmt.Sprintf("%s: %v and %v", name, cmp.Or(x[name], "none"), cmp.Or(y[name], "none"))] = true
		}
	}
}
