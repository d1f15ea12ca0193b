package payrun

import (
	"slices"

	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/text/human"
)

// skips reports whether a line has nothing to pay, as an employee on unpaid leave does. In play money
// or without a header, an amount of zero is a request that the bank refuses.
func (r *Run) skips(p *line) bool {
	if !p.Amount.IsZero() || !p.named && r.currency(p) == "" {
		return false
	}
	return slices.ContainsFunc(r.file.Columns, func(c payfile.Column) bool { return c.Header != "" })
}

// withoutZeros takes the lines with nothing to pay out of the run. They must have been looked up,
// because an earlier run may have paid another amount under their ids.
func (r *Run) withoutZeros(lines []*line) []*line {
	return slices.DeleteFunc(lines, func(p *line) bool {
		if r.reversing || !r.skips(p) || p.isPaid() || p.changed {
			return false
		}
		r.plan.zeros.Add(p.Line, "line to "+p.To+" with an amount of zero")
		r.summary.Total--
		p.Place = 0
		return true
	})
}

// listZeros lists the lines that withoutZeros has skipped.
func (r *Run) listZeros() {
	zeros := &r.plan.zeros
	r.summary.SkippedRows = append(r.summary.SkippedRows, ProblemLines(r.o.Name, zeros.First)...)
	shown := zeros.First[:min(len(zeros.First), PreviewLines)]
	for _, p := range shown {
		r.host.Notef("%s:%d: skipped %s", r.o.Name, p.Line, p.Text)
	}
	if more := zeros.Count - len(shown); more > 0 {
		r.host.Notef("%s: skipped %s with an amount of zero", r.o.Name, human.Plural(more, "more line"))
	}
}
