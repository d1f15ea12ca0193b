package payrun

// This file lists the refused lines in the summary, and in the report that Options.Rejected names.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
	"raftbank/internal/text/workbook"
)

const (
	maxListed       = 1000 // lines or ids in one list of the summary
	maxFirstRefused = 5    // lines in Result.FirstRefused

	reportColumns = "#" + payfile.ReportColumn + " batch status from to #amount currency reference date id reason detail"
)

// RefusedLine is a line that was refused.
type RefusedLine struct {
	payfile.Payment
	Outcome *report.Transfer
	Earlier bool // an earlier run refused it
}

// refusedLines are the lines that this run or an earlier one refused.
type refusedLines struct {
	count  int
	first  []RefusedLine
	barred payfile.Problems // those that cannot be retried, and why
	report *refusalReport   // nil without Options.Rejected
}

// refusalReport is a report that is being written.
type refusalReport struct {
	file *os.File
	book *workbook.Writer // nil for CSV
	rows output.Rows
}

// noteRefused adds the refused lines of a finished window to the summary and the report.
func (r *Run) noteRefused(window []line) {
	all := &r.refused
	for i := range window {
		p := &window[i]
		if p.refused == nil {
			continue
		}
		all.count++
		if len(all.first) < maxFirstRefused {
			all.first = append(all.first, RefusedLine{p.Payment, p.refused, !p.finishedAt.IsZero()})
		}
		if len(r.summary.Refused) < maxListed {
			r.summary.Refused = append(r.summary.Refused, r.listedLine(p, p.why()))
		}
		detail := p.why()
		if bar := r.barOf(p); bar != "" {
			all.barred.Add(p.Line, bar)
			detail += ". It cannot be retried, because " + bar
		}
		if all.report != nil {
			_ = all.report.rows.Write([]string{strconv.Itoa(p.Line), r.batch.Name, "rejected", p.From, p.To, p.Amount.String(), // Close returns the error
				cmp.Or(string(r.currency(p)), p.Amount.Currencies), p.Reference, p.Date, p.ID, string(p.refused.Reason), detail})
		}
	}
}

// barOf returns why a refused line cannot be retried, or "".
func (r *Run) barOf(p *line) string {
	switch {
	case p.bar != "":
		return p.bar
	case p.refused.Reason == client.ReasonCancelled:
		return barCancelled
	case p.refused.Reason == client.ReasonIDConflict:
		return barConflict
	case r.plan.lookUpErr == nil && !r.plan.retries.allowed:
		return barUnmarked
	}
	return ""
}

// refusalSteps says what can be done about the refused lines.
func (r *Run) refusalSteps() (steps []string) {
	all := &r.refused
	if n := all.barred.Count; n > 0 {
		first := all.barred.First[0]
		steps = append(steps, fmt.Sprintf("--retry cannot pay %s. The first is line %d, because %s", human.Plural(n, "line"), first.Line, first.Text))
	}
	switch {
	case all.barred.Count == all.count:
		return steps
	case r.plan.lookUpErr != nil && !r.isPlayMoney():
		return append(steps, "to see how the refused lines can be paid, wait until every cluster answers, and run: "+r.resumeCommand())
	}
	return append(steps, r.retryAdvice(r.waitsForRetries() && r.plan.history.holdBack.timedOut == 0))
}

func (r *Run) listedLine(p *line, why string) string {
	return fmt.Sprintf("%s:%d: %s: %s", r.o.Name, p.Line, human.Transfer(p.From, p.To, p.Amount.String()), why)
}

// why returns the reason for the refusal without the advice to use a new id, because a retry gets a
// new id anyway.
func (p *line) why() string {
	return cmp.Or(p.refused.Error.Detail, p.refused.Detail)
}

// openReport creates the report before anything is sent, so that a failure to create it is not found
// too late. It replaces no other file than a report, or the empty one that a killed run has left.
func (r *Run) openReport(ctx context.Context) error {
	name := r.o.Rejected
	if name == "" {
		return nil
	}
	if isReplaceable(ctx, name) {
		_ = os.Remove(name) // after a failure, the file cannot be created either
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	switch {
	case errors.Is(err, fs.ErrExist):
		return exit.Usagef("%s already exists, and is not a report of refused lines; nothing was sent", name).
			Hint("give --rejected another file name. A rejected file of an earlier release may have lines that are still due")
	case err != nil:
		return exit.Usagef("%v; nothing was sent", err)
	}
	style := output.Style{Format: output.CSV, IsBankAccount: r.o.IsBankAccount}
	if output.IsWorkbookName(name) {
		style.Workbook = workbook.NewWriter(file, "rejected")
	}
	r.refused.report = &refusalReport{file: file, book: style.Workbook, rows: style.NewRows(file, reportColumns, "")}
	return nil
}

func isReplaceable(ctx context.Context, name string) bool {
	info, err := os.Lstat(name)
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	file, err := os.Open(name)
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }()
	return info.Size() == 0 || payfile.IsReport(ctx, file)
}

// FinishReport completes the report, or removes it if no line was refused.
func (r *Run) FinishReport() error {
	w := r.refused.report
	if w == nil {
		return nil
	}
	r.refused.report = nil
	err := w.rows.Close()
	if w.book != nil {
		err = cmp.Or(err, w.book.Close())
	}
	err = cmp.Or(err, w.file.Sync(), w.file.Close())
	if err != nil || r.refused.count == 0 {
		_ = os.Remove(w.file.Name()) // a partial report would look complete
	}
	return err
}
