package bench

import (
	"raftbank/internal/frontend/report"
)

// Suite holds the results of the standard table or the growth table.
type Suite struct {
	Quick    bool                `json:"quick"`
	Growth   bool                `json:"growth,omitempty"` // set for the growth table
	Versions map[string]string   `json:"versions"`
	Machine  report.BenchMachine `json:"machine"`
	Rows     []SuiteRow          `json:"rows"`
}

// SuiteRow holds the results of one Row.
type SuiteRow struct {
	Name    string         `json:"name"`
	Group   string         `json:"group,omitempty"` // see Row.Group
	Load    string         `json:"load"`            // a description of the workload
	Figure  string         `json:"figure"`          // the name of the metric in Values
	Unit    string         `json:"unit"`
	Values  []float64      `json:"values"` // one per run
	Median  float64        `json:"median"`
	Command string         `json:"command"` // the command line for one run
	Runs    []report.Bench `json:"runs"`
}
