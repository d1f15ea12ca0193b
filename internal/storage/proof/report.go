package proof

import (
	"slices"

	"raftbank/internal/serverapi"
)

// Report is the result of comparing a backup with an auditor's checkpoints.
type Report struct {
	// Proven means that there is no problem and the checkpoints cover the whole backup.
	Proven      bool      `json:"proven"`
	Checkpoints int       `json:"checkpoints"` // files that were read
	Clusters    []Cluster `json:"shards"`
	Restores    []Restore `json:"restores,omitempty"`
	Problems    []Problem `json:"problems,omitempty"`
	// Unsigned lists the currencies that have accounts, but no decimal places in any checkpoint.
	Unsigned []string `json:"unsigned_decimals,omitempty"`
	// Ignored lists the files that were not read, because their names do not end in Suffix.
	Ignored []string `json:"ignored_files,omitempty"`
}

// Cluster says how much of a cluster's history is proven. Rows are counted from 0, and include
// inherited ones.
type Cluster struct {
	Shard int    `json:"shard"`
	Rows  uint64 `json:"rows"`
	// ProvenRows is the length of the longest prefix that a checkpoint confirms and that no shorter
	// checkpoint contradicts. It is 0 if a setting that gives rows their meaning has changed.
	ProvenRows uint64 `json:"proven_rows"`
}

// Restore is what the history claims about a bank from which it was restored.
type Restore struct {
	Bank string `json:"bank"`
	// Rows has the number of rows that both banks share, for each cluster of that time, by id.
	Rows []uint64 `json:"shared_rows"`
}

// Kind classifies a problem.
type Kind string

// The kinds of problems.
const (
	KindChanged     Kind = "changed"            // the rows differ from those that were signed
	KindShorter     Kind = "shorter"            // the history has fewer rows than were signed
	KindForked      Kind = "forked"             // either of those, after the point of a recorded restore
	KindSetting     Kind = "setting"            // a setting differs from the one that was signed
	KindUnknownBank Kind = "unknown_bank"       // the checkpoint is of neither this bank nor an ancestor
	KindInvalid     Kind = "invalid_checkpoint" // the file is damaged or signed by an unknown key
)

// Problem is a reason why checkpoints are not prefixes of the history.
type Problem struct {
	Kind  Kind   `json:"kind"`
	Shard int    `json:"shard,omitempty"`
	Bank  string `json:"bank,omitempty"` // of the checkpoints
	// Setting is the signed line that no longer holds.
	Setting string `json:"setting,omitempty"`
	// Rows is where the first difference is. Later ones cannot be located, because each root depends
	// on all earlier rows.
	Rows *Span `json:"rows,omitempty"`
	// Files are the checkpoints that show the problem. The message is about the first.
	Files   []string `json:"files"`
	Message string   `json:"message"`
}

// Span is the rows from First to Last, both included.
type Span = serverapi.RowRange

func (p Problem) same(q Problem) bool {
	return q.Kind == p.Kind && q.Shard == p.Shard && q.Bank == p.Bank && q.Setting == p.Setting
}

// addProblem adds a problem that a file shows, or only the file if the problem is listed already.
func addProblem(list []Problem, p Problem, file string) []Problem {
	i := slices.IndexFunc(list, p.same)
	if i < 0 {
		i, list = len(list), append(list, p)
	}
	list[i].Files = append(list[i].Files, file)
	return list
}
