package bench

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftbank/internal/frontend/report"
)

// table returns a table with one row, after a round trip through a file.
func table(t *testing.T, unit string, values ...float64) *Suite {
	t.Helper()
	run := report.Bench{TPS: 5, Config: report.BenchConfig{Clients: len(values)}}
	s := &Suite{Rows: []SuiteRow{{Name: "one", Unit: unit, Values: values, Median: Median(values), Runs: []report.Bench{run}}}}
	text, err := json.Marshal(s)
	name := filepath.Join(t.TempDir(), "s.json")
	if err == nil {
		err = os.WriteFile(name, text, 0o600)
	}
	if err == nil {
		s, err = Read(name)
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestCompare checks that a side is called better only if there are enough runs, and their ranges
// do not overlap.
func TestCompare(t *testing.T) {
	low, high := []float64{100, 130, 131}, []float64{140, 150, 160}
	for _, test := range []struct {
		unit string
		a, b []float64
		want string
	}{
		{"1/s", low, high, " b  "}, {"1/s", high, low, " a  "}, {"us", low, high, " a  "}, {"us", high, low, " b  "},
		{"1/s", []float64{100, 110, 145}, high, "within noise"}, {"1/s", low[:2], high, "too few runs"},
	} {
		var out strings.Builder
		if err := Compare(&out, table(t, test.unit, test.a...), table(t, test.unit, test.b...)); err != nil || !strings.Contains(out.String(), test.want) {
			t.Errorf("%v: got error %v and output\n%s\nwant it to contain %q", test, err, out.String(), test.want)
		}
		if differ := strings.Contains(out.String(), "clients: 2 and 3"); differ != (len(test.a) != len(test.b)) {
			t.Errorf("%v: want a note on the numbers of clients exactly if they differ, got:\n%s", test, out.String())
		}
	}
	if err := Compare(&strings.Builder{}, table(t, "us", 1), &Suite{}); err == nil {
		t.Error("tables without a common row were compared")
	}
	if _, err := Read(filepath.Join(t.TempDir(), "none.json")); err == nil {
		t.Error("a file that is not there was read")
	}
}

func TestStandard(t *testing.T) {
	for _, quick := range []bool{false, true} {
		names := map[string]bool{}
		for _, r := range Standard(quick, 5) {
			if err := r.Options.Validate(testTopology(r.Shards, 1000)); err != nil || names[r.Name] || r.Options.Seed != 5 {
				t.Errorf("row %s: want valid options, a unique name and seed 5; validation returned %v", r.Name, err)
			}
			names[r.Name] = true
		}
	}
	if Median(nil) != 0 || Median([]float64{3, 1, 2}) != 2 || Median([]float64{4, 1}) != 2.5 {
		t.Error("medians are wrong")
	}
}
