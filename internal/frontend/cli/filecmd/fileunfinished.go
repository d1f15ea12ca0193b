package filecmd

import (
	"fmt"
	"io"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/text/human"
)

// unfinishedCount returns the number of lines that were sent without getting an outcome.
func (r *fileRun) unfinishedCount() int { return r.v.Unavailable + r.v.Unknown }

// unfinishedTable lists the first lines that were not applied or are unknown.
func (r *fileRun) unfinishedTable(w io.Writer) {
	var rows [][]string
	for _, p := range r.result.Unfinished.First {
		rows = append(rows, []string{"line", fmt.Sprint(p.Line), p.From + " -> " + p.To, p.Amount.String(), p.Why})
	}
	r.app.Grid(w, ". #. >. #. .", "", rows)
	if more := r.unfinishedCount() - len(rows); more > 0 {
		_, _ = fmt.Fprintf(w, "  ... and %s more without an outcome\n", human.Count(more))
	}
}

// tellUnfinished lists those lines on stderr, for the formats in which they are no part of the data.
func (r *fileRun) tellUnfinished() {
	named := r.v.Unfinished[:len(r.result.Unfinished.First)]
	for _, text := range named {
		r.app.Tellf("%s", text)
	}
	if more := r.unfinishedCount() - len(named); more > 0 {
		r.app.Tellf("and %s more without an outcome", human.Count(more))
	}
}

// adviseResuming gives an error the steps that finish those lines. purpose begins with "to".
func (r *fileRun) adviseResuming(e *exit.Error, purpose string) {
	resume := fmt.Sprintf("%s, run: %s", purpose, r.resumeCommand())
	restart := r.RestartAdvice(r.result.Unfinished.Silent...)
	if restart == "" {
		e.Err.Hint = resume
		return
	}
	e.Steps(restart, resume)
}
