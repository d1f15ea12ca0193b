package payrun

import (
	"cmp"
	"context"
	"fmt"

	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
)

// compareDay notes a line that is already reversed, but on another day than this run asks for. That
// happens after a run with another --effective-date, or one of 0.3.0, which ignored the lines' dates.
// Call it before chooseTerms replaces the payment's date.
func (v *Reversal) compareDay(ctx context.Context, p *payment) error {
	wanted := cmp.Or(v.o.Terms.EffectiveDate, p.date)
	if p.reason != "" || p.Reversal == nil || p.Reversal.EffectiveDate == wanted {
		return nil
	}
	chart, err := v.run.calendar.Chart(ctx)
	if err != nil {
		return err
	}
	// If the time zone cannot be loaded, only a warning is lost, so the error is ignored.
	committed, _ := v.run.calendar.dayOf(p.Reversal.CommittedAt)
	booked := cmp.Or(p.Reversal.EffectiveDate, committed)
	wanted = cmp.Or(wanted, chart.Today)
	if booked != "" && booked != wanted {
		v.otherDay.Add(p.line, fmt.Sprintf("reversed on %s instead of %s", booked, wanted))
	}
	return nil
}

// warnOfOtherDays lists the lines that compareDay has noted.
func (v *Reversal) warnOfOtherDays() {
	if v.otherDay.Count == 0 {
		return
	}
	host := v.run.host
	host.Warnf(report.WarnDates, "the earlier reversal of %s is booked on another day, and this command does not move it", human.Plural(v.otherDay.Count, "line"))
	shown := v.otherDay.First
	if !v.o.DryRun {
		shown = shown[:min(len(shown), PreviewLines)]
	}
	for _, line := range ProblemLines(v.o.Name, shown) {
		host.Tellf("%s", line)
	}
	if more := v.otherDay.Count - len(shown); more > 0 {
		host.Tellf("and %s more; --dry-run lists the first %s", human.Count(more), human.Count(payfile.MaxProblems))
	}
	host.Tellf("to move a reversal, unless you have already done so, transfer its amount again on the reversal's date, and back with the right --effective-date")
}
