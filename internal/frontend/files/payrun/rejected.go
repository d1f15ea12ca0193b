package payrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
	"raftbank/internal/text/spool"
)

const (
	maxListed       = 1000 // lines or ids in one list of the summary
	maxFirstRefused = 5    // lines in Result.FirstRefused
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
	all    spool.Spool // for --rejected: each payment, why it was refused, and offer.held
	offers offers
}

// noteRefused adds the refused lines of a finished window to the summary.
func (r *Run) noteRefused(ctx context.Context, window []line) error {
	for i := range window {
		p := &window[i]
		if p.refused == nil {
			continue
		}
		r.refused.count++
		if len(r.refused.first) < maxFirstRefused {
			r.refused.first = append(r.refused.first, RefusedLine{p.Payment, p.refused, !p.finishedAt.IsZero()})
		}
		if len(r.summary.Refused) < maxListed {
			r.summary.Refused = append(r.summary.Refused, r.listedLine(p, p.why()))
		}
		if r.rejected != nil {
			x := r.refused.offers.make(context.WithoutCancel(ctx), p)
			offered := p.Payment
			offered.Retry = x.retry
			if err := r.refused.all.Add(offered.Append(nil).Text(p.why(), x.held)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *Run) listedLine(p *line, why string) string {
	return fmt.Sprintf("%s:%d: %s: %s", r.o.Name, p.Line, human.Transfer(p.From, p.To, p.Amount.String()), why)
}

// why returns the reason for the refusal without the advice to use a new id, because a retry from
// the file of refused lines gets a new id anyway.
func (p *line) why() string {
	return cmp.Or(p.refused.Error.Detail, p.refused.Detail)
}

// openRejected creates the file for refused lines before anything is sent, so that a failure to
// create it is not found too late. A file with content is never replaced, because it may have
// transfers that were not retried.
func (r *Run) openRejected() error {
	name := r.o.Rejected
	if name == "" {
		return nil
	}
	if info, err := os.Stat(name); err == nil && info.Mode().IsRegular() && info.Size() == 0 {
		_ = os.Remove(name) // left by a run that was killed
	}
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	switch {
	case errors.Is(err, fs.ErrExist):
		return exit.Usagef("%s already exists and may contain transfers that have not been retried; nothing was sent", name).
			Hint("choose a different file name, or move the existing file")
	case err != nil:
		return exit.Usagef("%v; nothing was sent", err)
	}
	r.rejected = f
	r.refused.offers.run = r
	return nil
}

// WriteRejected writes the refused lines as a payment file, with the reasons as comments. open is
// the number of lines without an outcome. Those may have been paid, so they are left out: running
// the original file again finishes them under their own ids.
func (r *Run) WriteRejected(open int) error {
	if r.rejected == nil {
		return nil
	}
	if r.refused.count == 0 {
		return errors.Join(r.rejected.Close(), os.Remove(r.rejected.Name()))
	}
	w, header := textLines(r.rejected), payfile.Header
	if r.file.HasTerms {
		header = payfile.TermsHeader
	}
	made := &r.refused.offers
	if made.withID > 0 {
		header += "," + payfile.RetryHeader
	}
	if output.IsWorkbookName(r.o.Rejected) {
		w = sheetLines(r.rejected, header)
	}
	printf := w.printf
	r.introduceRejected(printf, open)
	// Lines are copied as they are if they mean the same without the rest of the file.
	asTable := made.withID > 0 || r.file.Columns != nil || r.file.Sheet != "" || len(r.file.Skipped) > 0 || r.o.DecimalMarkGiven || output.IsWorkbookName(r.o.Rejected)
	if asTable {
		printf("%s", header)
	}
	r.warnOfRefusedElsewhere(&made.elsewhere)
	if made.unchecked > 0 {
		r.host.Warnf(report.WarnUnchecked, "%s has %s only as comments: %v. To write them again, run: %s",
			r.o.Rejected, human.Plural(made.unchecked, "line"), made.failed, r.resumeCommand())
	}
	for fields, err := range r.refused.all.All() {
		if err != nil {
			return errors.Join(err, w.close(), r.rejected.Close(), os.Remove(r.rejected.Name()))
		}
		p := payfile.ParsePayment(fields)
		comment, held := fields.Text(), fields.Text()
		set, text := "", p.Text
		if p.Set != "" {
			set = ", set " + p.Set
		}
		switch {
		case made.withID > 0:
			text = p.RetryRow(r.file.HasTerms)
		case asTable:
			text = p.Row()
		case text == "" || strings.Contains(text, "\n"): // a course file: write only the transfer
			text = fmt.Sprintf("(%s, %s, %s)", p.From, p.To, strings.TrimSpace(p.Amount.String()+" "+p.Amount.Currencies))
		}
		if held != "" {
			text = "# " + text + "   (" + held + ")"
		}
		printf("")
		if asTable && p.Others != "" {
			comment += " " + p.Others
		}
		printf("# line %d%s: %s", p.Line, set, comment)
		printf("%s", text)
	}
	err := errors.Join(w.close(), r.rejected.Sync(), r.rejected.Close())
	if err != nil {
		_ = os.Remove(r.rejected.Name()) // a partial file would look complete
	}
	return err
}

// introduceRejected writes the comments at the top of the file of refused lines.
func (r *Run) introduceRejected(printf func(string, ...any), open int) {
	printf("# %s from %s, refused in batch %s.", human.Plural(r.refused.count, "transfer"), r.o.Name, r.batch.Name)
	if r.retriesOutOfOrder() {
		printf("# %s", OutOfOrderNotice)
	}
	printf("# Fix them, then run this file with the command below. Repeating that command pays nothing twice:")
	printf("#   %s", r.host.RejectedCommand())
	if r.refused.offers.withID > 0 {
		printf("%s", payfile.RetryNotice)
	}
	if r.refused.offers.withoutID > 0 {
		printf("# Use no other batch name and do not move or delete lines. An earlier copy of this file may have paid them.")
	}
	if open > 0 {
		printf("# Not listed here: %s more that may or may not have been paid. To finish those, run the original file again:", human.Count(open))
		printf("#   %s", r.resumeCommand())
	}
}
