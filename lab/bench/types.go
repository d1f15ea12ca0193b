package bench

import (
	"raftbank/internal/frontend/report"
)

// Suite is the standard table.
type Suite struct {
	Quick    bool                `json:"quick"`
	Growth   bool                `json:"growth,omitempty"` // the table of how cost grows instead
	Versions map[string]string   `json:"versions"`
	Machine  report.BenchMachine `json:"machine"`
	Rows     []SuiteRow          `json:"rows"`
}

// SuiteRow is one load of the standard table.
type SuiteRow struct {
	Name    string         `json:"name"`
	Group   string         `json:"group,omitempty"` // of the growth table; its first row is the base of the others
	Load    string         `json:"load"`            // in words
	Figure  string         `json:"figure"`          // which figure counts here
	Unit    string         `json:"unit"`
	Values  []float64      `json:"values"` // one per run
	Median  float64        `json:"median"`
	Command string         `json:"command"` // that makes one run
	Runs    []report.Bench `json:"runs"`
}
