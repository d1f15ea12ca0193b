package filecmd

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/files/payrun"
	"raftbank/internal/frontend/report"
	"raftbank/internal/frontend/tally"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/human"
)

// refusedNamed is how many refused lines are listed on stderr.
const refusedNamed = 10

// finish prints the summary and says how the run ended. stopped is the error that ended it early.
func (r *fileRun) finish(run *payrun.Run, elapsed time.Duration, stopped error) error {
	r.result = run.Result()
	v, p := &r.v, r.rec.Performance()
	v.Committed, v.Aborted, v.Unavailable, v.Unknown = p.Total.Committed, p.Total.Aborted, p.Total.Unavailable, p.Total.Unknown
	v.ElapsedMs, v.LatencyUs, v.Kinds = elapsed.Milliseconds(), p.Total.LatencyUs, p.Kinds
	for i, k := range v.Kinds {
		v.Kinds[i].TPS = tally.PerSecond(k.Committed+tally.Sum(k.Aborted), elapsed)
	}
	v.TPS = tally.PerSecond(v.Committed+tally.Sum(v.Aborted), elapsed)
	v.NotSent = v.Total - r.result.Answered
	if r.result.Meanwhile == 0 {
		v.Paid = r.result.Paid
	}
	if v.AlreadyCommitted+v.AlreadyAborted > 0 {
		v.BatchPaid = r.result.BatchPaid
	}
	if r.app.Format.IsJSON() {
		for _, line := range r.paidLines() {
			r.app.Notef("%s", line)
		}
	}
	end := r.ending()
	if stopped != nil {
		end = exit.Errorf(client.CodeInternal, "stopped after %d of %d lines: %v", r.result.Answered, v.Total, stopped).Hint("to resume, run: %s", r.resumeCommand())
	}
	if err := run.FinishReport(); err != nil {
		end = exit.Errorf(client.CodeInternal, "cannot write %s: %v", r.args.Rejected, err).Hint("to write it again, run: %s", r.resumeCommand())
	}
	return r.app.Answer(v, &v.Error, end, func(w io.Writer) {
		if r.app.Format == output.Table {
			r.text(w)
			return
		}
		r.rows(w, r.result.Refused)
	})
}

// summaryLines accounts for every line of the file, and says how much this run paid.
func (r *fileRun) summaryLines() []string {
	v := &r.v
	byOthers := v.AlreadyCommitted + v.AlreadyAborted
	committedBefore, refusedBefore := human.Count(v.AlreadyCommitted), human.Count(v.AlreadyAborted)
	if byOthers == v.Total && v.Total > 0 && r.result.Meanwhile == 0 {
		return []string{fmt.Sprintf("nothing new: %s committed and %s refused by %s", committedBefore, refusedBefore, r.earlierRuns())}
	}
	others := "earlier runs"
	if r.result.Meanwhile > 0 {
		others = "other runs"
	}
	counts := human.Count(v.Committed) + " committed"
	for _, c := range []struct {
		n    int
		what string
	}{
		{tally.Sum(v.Aborted), "refused"},
		{v.Unavailable, "not applied"},
		{v.Unknown, "unknown"},
		{byOthers, "sent by " + others},
		{v.NotSent, "not sent"},
	} {
		if c.n > 0 {
			counts += fmt.Sprintf(", %s %s", human.Count(c.n), c.what)
		}
	}
	seconds := float64(v.ElapsedMs) / 1000
	lines := []string{fmt.Sprintf("%s, batch %s: %s, %.2f s, %s/s", human.Plural(v.Total, "line"), v.Batch, counts, seconds, human.Count(int(v.TPS)))}
	if byOthers > 0 {
		lines = append(lines, fmt.Sprintf("%s: %s committed, %s refused", others, committedBefore, refusedBefore))
	}
	lines = append(lines, r.paidLines()...)
	if r.result.Meanwhile > 0 {
		lines = append(lines, "Another run sent this batch at the same time. No line was paid twice, but both runs may count the same line as their own.")
	}
	return lines
}

// earlierRuns names the runs that have finished lines. Any batch can finish a line with a retry id or a
// bank-wide id.
func (r *fileRun) earlierRuns() string {
	if r.file.Retries > 0 || r.args.GlobalIDs {
		return "earlier runs"
	}
	return "earlier runs of batch " + r.v.Batch
}

// paidLines gives the amounts that this run has paid, and those of the whole batch if they differ.
func (r *fileRun) paidLines() []string {
	own := totalLines(r.app, "paid", r.v.Paid, "transfer")
	return append(own, totalLines(r.app, "paid by all runs", r.v.BatchPaid, "transfer")...)
}

// text prints the summary in the table format.
func (r *fileRun) text(w io.Writer) {
	for _, line := range r.summaryLines() {
		_, _ = fmt.Fprintln(w, "  "+line)
	}
	r.refusedTable(w)
	r.unfinishedTable(w)
}

// refusedTable lists the first refused lines, and says how to retry them.
func (r *fileRun) refusedTable(w io.Writer) {
	var rows [][]string
	for _, p := range r.result.FirstRefused {
		why := human.Words(string(p.Outcome.Reason))
		if p.Outcome.Available != "" {
			why += ", " + r.app.Money(p.Outcome.Available, client.Currency(p.Outcome.Currency)) + " available"
		}
		if p.Earlier {
			why = "refused earlier: " + why
		}
		rows = append(rows, []string{"line", fmt.Sprint(p.Line), p.From + " -> " + p.To, p.Amount.String(), why})
	}
	r.app.Grid(w, ". #. >. #. .", "", rows)
	if more := r.result.Refused - len(rows); more > 0 {
		_, _ = fmt.Fprintf(w, "  ... and %s more refused%s\n", human.Count(more), r.reportAdvice())
	}
	for _, text := range r.refusalNotes() {
		_, _ = fmt.Fprintln(w, "  "+cmdline.Local.Explain(text))
	}
}

// reportAdvice ends the count of the refused lines that are not listed.
func (r *fileRun) reportAdvice() string {
	if r.args.Rejected != "" {
		return ""
	}
	return "; --rejected FILE lists them all"
}

// refusalNotes says where the refused lines are listed, and how to pay them.
func (r *fileRun) refusalNotes() (notes []string) {
	if r.result.Refused > 0 && r.args.Rejected != "" {
		notes = append(notes, fmt.Sprintf("Wrote a report of %s to %s.", human.Plural(r.result.Refused, "refused line"), r.args.Rejected))
	}
	if r.result.OutOfOrder {
		notes = append(notes, payrun.OutOfOrderNotice)
	}
	if r.result.TimedOut > 0 { // the error has the next steps
		return notes
	}
	for _, step := range r.result.RefusalSteps {
		notes = append(notes, strings.ToUpper(step[:1])+step[1:])
	}
	return notes
}

// rows prints the counts by kind of transfer. Notes go to stderr, and --quiet does not hide refused
// lines.
func (r *fileRun) rows(w io.Writer, refused int) {
	v, a := &r.v, r.app
	kinds := append(slices.Clone(v.Kinds), report.KindPerformance{Kind: "total", Committed: v.Committed, Aborted: v.Aborted,
		Unavailable: v.Unavailable, Unknown: v.Unknown, LatencyUs: v.LatencyUs})
	if v.AlreadyCommitted+v.AlreadyAborted > 0 {
		kinds = append(kinds, report.KindPerformance{Kind: "already", Committed: v.AlreadyCommitted, Aborted: map[string]int{"": v.AlreadyAborted}})
	}
	var cells [][]string
	for _, k := range kinds {
		cells = append(cells, tally.KindRow(k))
	}
	a.Grid(w, tally.KindColumns, "", cells)
	if len(v.Aborted) > 0 {
		a.Notef("aborted: %s", tally.ReasonsText(v.Aborted))
	}
	for _, line := range r.summaryLines() {
		a.Notef("%s", line)
	}
	r.tellUnfinished()
	if refused == 0 {
		return
	}
	for _, text := range v.Refused[:min(refused, refusedNamed)] {
		a.Tellf("%s", text)
	}
	if more := refused - refusedNamed; more > 0 {
		a.Tellf("and %s%s", human.Plural(more, "more refused line"), r.reportAdvice())
	}
	for _, text := range r.refusalNotes() {
		a.Tellf("%s", text)
	}
}

// ending returns the error that determines the run's exit code, or nil.
func (r *fileRun) ending() error {
	v, answered := &r.v, r.result.Answered
	var e *exit.Error
	switch refused := tally.Sum(v.Aborted) + v.AlreadyAborted; {
	case answered+r.result.Withheld < r.v.Total:
		e = exit.Errorf(exit.CodeInterrupted, "interrupted after %d of %d lines; resuming applies nothing twice", answered, r.v.Total).
			Hint("to resume, run: %s", r.resumeCommand())
	case v.Unknown > 0:
		e = exit.Errorf(client.CodeUnknown, "%s unknown", human.Plural(v.Unknown, "outcome"))
		r.adviseResuming(e, "to finish the batch without paying anything twice")
	case r.result.Denied != nil:
		return exit.Wrap(&client.Error{Code: r.result.Denied.Code, Message: r.result.Denied.Message, Hint: r.result.Denied.Hint})
	case v.Unavailable > 0:
		e = exit.Errorf(client.CodeUnavailable, "%s not applied by this run", human.Plural(v.Unavailable, "transfer"))
		r.adviseResuming(e, "to retry")
	case r.result.TimedOut > 0:
		return r.awaitRetries(refused)
	case r.failsOnAbort() && refused > 0:
		return exit.Errorf(client.CodeRefused, "%s aborted", human.Plural(refused, "transfer"))
	default:
		return nil
	}
	e.Err.Message += r.withheldText()
	e.Err.Retryable = true
	return e
}

// failsOnAbort reports whether a refused line fails the command. In a shell, refusals between numbered
// accounts are among the results that the user wants to see.
func (r *fileRun) failsOnAbort() bool {
	if r.args.FailOnAbort.given {
		return r.args.FailOnAbort.value
	}
	return !r.app.InShell || !r.result.Numbered
}

// totalLines describes the sum in each currency, after a label.
func totalLines(a *app.App, label string, totals []report.CurrencyTotal, thing string) []string {
	var lines []string
	for _, t := range totals {
		lines = append(lines, fmt.Sprintf("%s: %s in %s", label, a.Money(t.Amount, client.Currency(t.Currency)), human.Plural(t.Lines, thing)))
	}
	return lines
}

// printTotals ends a dry run. In formats for programs, the totals go to stderr.
func printTotals(a *app.App, w io.Writer, totals []report.CurrencyTotal, thing string, notes ...string) {
	lines := totalLines(a, "total", totals, thing)
	for _, line := range append(append(lines, notes...), "dry run: nothing was sent") {
		if a.Format == output.Table {
			_, _ = fmt.Fprintln(w, "  "+line)
		} else {
			a.Tellf("%s", line)
		}
	}
}

// finishDryRun prints what a run would pay. end is the error with which that run would stop.
func (r *fileRun) finishDryRun(wouldRefuse int, end error) error {
	a, v := r.app, &r.v
	if refused := wouldRefuse + v.AlreadyAborted; end == nil && (r.failsOnAbort() && refused > 0 || r.result.TimedOut > 0) {
		end = exit.Errorf(client.CodeRefused, "%s would be aborted", human.Plural(refused, "transfer"))
	}
	return a.Answer(v, &v.Error, end, func(w io.Writer) {
		var rows [][]string
		for _, p := range v.Preview {
			row := []string{fmt.Sprint(p.Line), p.From, p.To, a.Decimals(p.Amount, client.Currency(p.Currency)), p.Currency, p.Reference, p.Date, p.LineID, p.Status}
			if r.file.HasTerms {
				row = append(row, p.EffectiveDate, map[bool]string{true: "true"}[p.Overdraw])
			}
			rows = append(rows, row)
		}
		columns := ">line from to #amount currency reference date id status"
		if r.file.HasTerms {
			columns += " effective_date overdraw"
		}
		a.Grid(w, columns, "id date", rows)
		var notes []string
		if done := v.AlreadyCommitted + v.AlreadyAborted; done > 0 {
			notes = append(notes, fmt.Sprintf("not in the total: %s from %s", human.Plural(done, "line"), r.earlierRuns()))
		}
		if n := r.result.Withheld; n > 0 {
			notes = append(notes, fmt.Sprintf("not in the total: %s that would be held back", human.Plural(n, "line")))
		}
		if wouldRefuse > 0 {
			notes = append(notes, fmt.Sprintf("not in the total: %s that would be refused", human.Plural(wouldRefuse, "line")))
			notes = append(notes, v.Refused[:min(len(v.Refused), refusedNamed)]...)
		}
		printTotals(a, w, v.Totals, "transfer", notes...)
	})
}
