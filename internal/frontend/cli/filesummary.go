package cli

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/payfile"
	"raftbank/internal/text/spool"
)

// Lines that were refused and are named: to people with the summary, to programs on stderr.
const (
	refusedShown = 5
	refusedNamed = 10
)

// refusedLines are the lines that this run or an earlier one refused.
type refusedLines struct {
	count int
	first []payment   // that people are shown
	all   spool.Spool // for --rejected
}

// noteRefused adds the refused lines of a finished window to the summary.
func (r *fileRun) noteRefused(window []payment) error {
	for i := range window {
		p := &window[i]
		if p.refused == nil {
			continue
		}
		if r.refused.count++; len(r.refused.first) < refusedShown {
			r.refused.first = append(r.refused.first, *p)
		}
		if len(r.v.Refused) < linesListed {
			r.v.Refused = append(r.v.Refused, r.refusedLine(p, p.why()))
		}
		if r.rejected != nil {
			if err := r.refused.all.Add(p.append(nil)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *fileRun) refusedLine(p *payment, why string) string {
	return fmt.Sprintf("%s:%d: %s: %s", r.args.File, p.Line, transferText(p.From, p.To, p.Amount.String()), why)
}

// finish prints the summary and says how the run ended. stopped is the error that ended it early.
func (r *fileRun) finish(ctx context.Context, elapsed time.Duration, stopped error) error {
	v, p := &r.v, r.rec.Performance()
	v.Committed, v.Aborted, v.Unavailable, v.Unknown = p.Total.Committed, p.Total.Aborted, p.Total.Unavailable, p.Total.Unknown
	v.ElapsedMs, v.LatencyUs, v.Kinds = elapsed.Milliseconds(), p.Total.LatencyUs, p.Kinds
	for i, k := range v.Kinds {
		v.Kinds[i].TPS = perSecond(k.Committed+sum(k.Aborted), elapsed)
	}
	v.TPS = perSecond(v.Committed+sum(v.Aborted), elapsed)
	end := r.ending()
	if stopped != nil {
		end = failure(client.CodeInternal, "stopped after %d of %d lines: %v", r.answered(), v.Total, stopped).hint("to resume, run: %s", r.again())
	}
	if err := r.writeRejected(ctx, v.Total-r.answered()+v.Unavailable+v.Unknown); err != nil {
		end = failure(client.CodeInternal, "cannot write %s: %v", r.args.Rejected, err).hint("to write it again, run: %s --rejected FILE", r.again())
	}
	return r.app.answer(v, &v.Error, end, func(w io.Writer) {
		if r.app.Format == FormatTable {
			r.text(w)
			return
		}
		r.rows(w, r.refused.count)
	})
}

// why is the reason without its advice to take a new id: the file to run again has one.
func (p *payment) why() string {
	return cmp.Or(p.refused.Error.Detail, p.refused.Detail)
}

// text tells people how the file went, and names the first refused lines.
func (r *fileRun) text(w io.Writer) {
	v := &r.v
	fresh := v.Total - v.AlreadyCommitted - v.AlreadyAborted
	if fresh == 0 && v.Total > 0 {
		_, _ = fmt.Fprintf(w, "  nothing new: %s committed and %s refused by earlier runs of batch %s\n", count(v.AlreadyCommitted), count(v.AlreadyAborted), v.Batch)
	} else {
		line := fmt.Sprintf("  %s, batch %s: %s committed", plural(fresh, "line"), v.Batch, count(v.Committed))
		for _, n := range []struct {
			n    int
			what string
		}{{sum(v.Aborted), "refused"}, {v.Unavailable, "not applied"}, {v.Unknown, "unknown"}} {
			if n.n > 0 {
				line += fmt.Sprintf(", %s %s", count(n.n), n.what)
			}
		}
		_, _ = fmt.Fprintf(w, "%s, %.2f s, %s/s\n", line, float64(v.ElapsedMs)/1000, count(int(v.TPS)))
	}
	var rows [][]string
	for _, p := range r.refused.first {
		why := spaced(string(p.refused.Reason))
		if p.refused.Available != "" {
			why += ", " + r.app.money(p.refused.Available, client.Currency(p.refused.Currency)) + " available"
		}
		rows = append(rows, []string{"line", fmt.Sprint(p.Line), p.From + " -> " + p.To, p.Amount.String(), why})
	}
	r.app.grid(w, ". #. >. #. .", "", rows)
	switch {
	case r.refused.count == 0:
	case r.rejected != nil:
		_, _ = fmt.Fprintf(w, "  All %s were written to %s. Fix them, then run:\n  %s\n", count(r.refused.count), r.args.Rejected, r.runRejected())
	default:
		command := r.app.command("file-transfer %s%s", shellWord(r.args.File), r.args.flags())
		if r.args.Batch != "" || r.args.GlobalIDs {
			command = r.again()
		}
		what := "to write them to a file for a retry"
		if more := r.refused.count - refusedShown; more > 0 {
			what = "and " + count(more) + " more; to write them all to a file"
		}
		_, _ = fmt.Fprintf(w, "  ... %s: %s --rejected FILE\n", what, command)
	}
}

// rows prints the figures by kind as plain rows. What people need beside them is on stderr; --quiet does not hide refused lines.
func (r *fileRun) rows(w io.Writer, refused int) {
	v, a := &r.v, r.app
	kinds := append(slices.Clone(v.Kinds), report.KindPerformance{Kind: "total", Committed: v.Committed, Aborted: v.Aborted,
		Unavailable: v.Unavailable, Unknown: v.Unknown, LatencyUs: v.LatencyUs})
	if v.AlreadyCommitted+v.AlreadyAborted > 0 {
		kinds = append(kinds, report.KindPerformance{Kind: "already", Committed: v.AlreadyCommitted, Aborted: map[string]int{"": v.AlreadyAborted}})
	}
	var cells [][]string
	for _, k := range kinds {
		cells = append(cells, kindRow(k))
	}
	a.grid(w, kindColumns, "", cells)
	if len(v.Aborted) > 0 {
		a.notef("aborted: %s", reasonsText(v.Aborted))
	}
	a.notef("%s in %d ms, %.1f per second (closed loop)", plural(r.sent, "line"), v.ElapsedMs, v.TPS)
	if refused == 0 {
		return
	}
	for _, text := range v.Refused[:min(refused, refusedNamed)] {
		a.tellf("%s", text)
	}
	if more := refused - refusedNamed; more > 0 {
		a.tellf("and %s", plural(more, "more refused line"))
	}
	if r.rejected == nil {
		a.tellf("Running this batch again does not retry refused transfers. To write them to a file that you can fix and run:\n  %s --rejected FILE", r.again())
		return
	}
	a.tellf("All refused transfers were written to %s. Fix them, then run:\n  %s", r.args.Rejected, r.runRejected())
}

// openRejected makes the file of --rejected before anything is sent: that it cannot be written must not show afterwards.
// A file with content is kept, for it may hold transfers that nobody has run again.
func (r *fileRun) openRejected() error {
	name := r.args.Rejected
	if name == "" {
		return nil
	}
	if info, err := os.Stat(name); err == nil && info.Mode().IsRegular() && info.Size() == 0 {
		_ = os.Remove(name) // left by a run that was killed
	}
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	switch {
	case errors.Is(err, fs.ErrExist):
		return usageError("%s already exists and may contain transfers that have not been retried; nothing was sent", name).
			hint("choose a different file name, or move the existing file")
	case err != nil:
		return usageError("%v; nothing was sent", err)
	}
	r.rejected = f
	return nil
}

// writeRejected writes what was refused as a file of transfers with the reasons as comments. What has no outcome yet may have been
// paid: it is settled under its own id, by running the old file again, and must not stand in a new one.
func (r *fileRun) writeRejected(ctx context.Context, open int) error {
	if r.rejected == nil {
		return nil
	}
	if r.refused.count == 0 {
		return errors.Join(r.rejected.Close(), os.Remove(r.rejected.Name()))
	}
	w := bufio.NewWriter(r.rejected)
	tell := func(format string, args ...any) { _, _ = fmt.Fprintf(w, format+"\n", args...) } // Flush has the error
	tell("# %s from %s, refused in batch %s. No money was moved for them.", plural(r.refused.count, "transfer"), r.args.File, r.batch.name)
	tell("# Fix them, then run this file with the command below. Repeating that command pays nothing twice:")
	tell("#   %s", r.runRejected())
	if open > 0 {
		tell("# Not listed here: %s more that may or may not have been paid. To finish those, run the original file again:", count(open))
		tell("#   %s", r.again())
	}
	// Lines are copied as they are if they mean the same without the rest of the file.
	asTable := r.file.Columns != nil || r.file.Sheet != "" || len(r.file.Skipped) > 0 || r.args.DecimalMark != ""
	if asTable {
		tell("%s", payfile.Header)
	}
	silent := false // a cluster: it would keep each line waiting
	for p, err := range spooled(&r.refused.all) {
		if err != nil {
			return errors.Join(err, r.rejected.Close())
		}
		set, text, paid := "", p.Text, false
		if p.Set != "" {
			set = ", set " + p.Set
		}
		if asTable {
			text = p.Row()
		} else if text == "" || strings.Contains(text, "\n") { // of a course file, the transfer alone
			text = fmt.Sprintf("(%s, %s, %s)", p.From, p.To, strings.TrimSpace(p.Amount.String()+" "+p.Amount.Currencies))
		}
		switch {
		case p.refused.Reason == client.ReasonIDConflict:
			text = "# " + text + "   (another run sent a different version of this line, and may have paid it)"
		case slices.Contains(untold, p.refused.Reason) && !p.missing(): // a user who fixes the line in both files must not pay it twice
			if !silent {
				_, err := r.bank.Cancel(ctx, p.transfer.ID)
				silent = err != nil && !errors.Is(err, client.ErrCommitted)
				paid = errors.Is(err, client.ErrCommitted)
			}
			if paid {
				text = "# " + text + "   (another run has fixed and paid it)"
			} else if silent {
				text = "# " + text + "   (fix it in the original file: batch " + r.batch.name + " can still pay it)"
			}
		}
		tell("\n# line %d%s: %s\n%s", p.Line, set, p.why(), text)
	}
	return errors.Join(w.Flush(), r.rejected.Sync(), r.rejected.Close())
}

// untold are the reasons for which a line is refused here, and the bank has not heard of its id.
var untold = []client.Reason{client.ReasonNoAccount, client.ReasonBadAmount, client.ReasonSameAccount}

// runRejected returns the command that runs the rejected transfers. The batch's name follows from this one's, so that
// the same transfers get the same ids whenever they are written and run.
func (r *fileRun) runRejected() string {
	return r.app.command("file-transfer %s --batch %s", shellWord(r.args.Rejected), shellWord(nextAttempt(r.batch.name)))
}

// nextAttempt names the batch of what a batch did not make: may, may-again, may-again-2 and so on.
func nextAttempt(name string) string {
	stem, number, found := strings.Cut(name, "-again")
	switch n, err := strconv.Atoi(strings.TrimPrefix(number, "-")); {
	case found && number == "":
		return name + "-2"
	case found && err == nil && n > 0:
		return stem + "-again-" + strconv.Itoa(n+1)
	}
	return name + "-again"
}
