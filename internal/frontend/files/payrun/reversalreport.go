package payrun

import (
	"iter"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
)

// Finish completes the summary. It returns the error that determines the exit code, which is nil
// only if everything that the run paid is reversed or, in a dry run, would be tried.
func (v *Reversal) Finish() error {
	s, untried, failed, reasons := v.summary, Totals{}, Totals{}, map[string]int{}
	s.Reversed.Totals = v.reversed.List()
	for f, err := range v.records(false) {
		if err != nil {
			return err
		}
		p := parsePayment(f)
		if p.reason == "" {
			untried.Add(p.currency, p.Left.Big())
			s.ToReverse.Lines++
			if s.DryRun && len(s.Preview) < PreviewLines {
				s.Preview = append(s.Preview, p.report())
			}
			continue
		}
		failed.Add(p.currency, p.Left.Big())
		reasons[p.reason]++
		s.NotReversed.Lines++
		if len(s.NotReversedLines) < maxListed {
			s.NotReversedLines = append(s.NotReversedLines, p.report())
		}
	}
	s.ToReverse.Totals, s.NotReversed.Totals = untried.List(), failed.List()
	return v.ending(reasons)
}

// ending returns the error for lines that are not reversed, or nil. reasons counts those lines by
// reason.
func (v *Reversal) ending(reasons map[string]int) error {
	s, again, not := v.summary, v.run.resumeCommand(), "not reversed"
	if s.DryRun {
		not = "would not be reversed"
	}
	failure := func(code string) *exit.Error {
		return exit.Errorf(code, "%s %s", human.Plural(s.NotReversed.Lines, "line"), not)
	}
	var e *exit.Error
	switch unknown := reasons[client.CodeUnknown] + reasons[reasonInDoubt]; {
	case v.denied.Count > 0:
		return exit.Errorf(client.CodeUnauthorised, "the token may not reverse %s, so nothing is reversed. The first is %v", human.Plural(v.denied.Count, "line"), &v.denied.First[0]).
			Hint("use a token that permits every line, or reverse single payments with raftbank reverse ID")
	case s.ToReverse.Lines > 0 && !s.DryRun:
		e = exit.Errorf(exit.CodeInterrupted, "interrupted with %s left to reverse", human.Plural(s.ToReverse.Lines, "line"))
	case unknown > 0:
		e = exit.Errorf(client.CodeUnknown, "%s unknown", human.Plural(unknown, "outcome"))
	case reasons[client.CodeUnauthorised] > 0:
		return failure(client.CodeUnauthorised)
	case reasons[client.CodeUnavailable] > 0:
		e = failure(client.CodeUnavailable)
	case s.NotInFile > 0:
		return exit.Errorf(client.CodeRefused, "%s of batch %s %s: lines have been removed from %s", human.Plural(s.NotInFile, "payment"), s.Batch, not, v.o.Name).
			Hint("restore the file as it was paid, then run: %s", again)
	case v.closedFrom != "":
		return failure(client.CodeRefused).Steps(
			"to correct the closed period, repeat this command after: raftbank books reopen "+v.closedFrom,
			"to reverse those lines in today's books, repeat it with --effective-date "+v.run.calendar.chart.Today)
	case s.NotReversed.Lines > 0:
		return failure(client.CodeRefused).Hint("the listed lines are still paid. Reverse a single payment with raftbank reverse ID, or remove the causes and run: %s", again)
	default:
		return nil
	}
	e.Err.Retryable = true
	return e.Hint("to continue without reversing anything twice, run: %s", again)
}

// NotReversed yields all lines that could not be reversed, in the file's order.
func (v *Reversal) NotReversed() iter.Seq2[report.ReversalLine, error] {
	return func(yield func(report.ReversalLine, error) bool) {
		for f, err := range v.records(false) {
			if err != nil {
				yield(report.ReversalLine{}, err)
				return
			}
			if p := parsePayment(f); p.reason != "" && !yield(p.report(), nil) {
				return
			}
		}
	}
}

func (p *payment) report() report.ReversalLine {
	return report.ReversalLine{
		Line: p.line, LineID: p.lineID, ID: p.Key.String(), From: p.payer, To: p.payee,
		Amount: p.Left.String(), Currency: string(p.currency), Reason: p.reason, Detail: p.detail, EffectiveDate: p.date,
	}
}
