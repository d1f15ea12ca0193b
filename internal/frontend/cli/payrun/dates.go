package payrun

import (
	"context"
	"errors"
	"fmt"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/precheck"
	"raftbank/internal/text/safetext"
)

// effectiveDates checks the effective dates of a file. The zero value is ready, and asks the bank
// nothing until a line has terms.
type effectiveDates struct {
	checked       map[string]error // nil for a valid date
	lockedThrough string           // the last locked day, as of the first check
}

// check returns what is wrong with a line's date as invalid. err is a failed request, or a bank that
// must be upgraded before it accepts the line's terms.
func (d *effectiveDates) check(ctx context.Context, files bank.Files, p *line) (invalid, err error) {
	date := p.EffectiveDate
	if invalid, ok := d.checked[date]; ok || !p.HasTerms() {
		return invalid, nil
	}
	if d.checked == nil {
		if d.lockedThrough, err = files.LockedThrough(ctx); err != nil {
			return nil, err
		}
		d.checked = map[string]error{}
	}
	err = files.CheckDate(ctx, date)
	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == client.CodeUsage && !e.OtherConfiguration() {
		invalid, err = fmt.Errorf("%w. Correct it, or leave the column out with --columns effective_date=", err), nil
	}
	if err == nil {
		d.checked[date] = invalid
	}
	return invalid, err
}

// refusal returns what the bank would answer to a date in a closed period, or nil.
func (d *effectiveDates) refusal(date string) *precheck.Refusal {
	if date == "" || date > d.lockedThrough {
		return nil
	}
	return &precheck.Refusal{Reason: client.ReasonPeriodLocked,
		Message: fmt.Sprintf("its effective date is %s, but the books are closed through %s", date, d.lockedThrough)}
}

// NoteStoredDates says so if lines with dates in an earlier month would count in today's books. It is
// silent in a bank that does not use its books. Call it after Check.
func (r *Run) NoteStoredDates(ctx context.Context) {
	column, oldest := r.file.StoredDateColumn(), r.plan.oldestDate
	if column == "" || oldest == "" {
		return
	}
	chart, err := r.bank.books.Chart(ctx)
	if err != nil { // advice must not stop a run
		return
	}
	inUse := chart.TimeZoneFixed || len(chart.Accounts) > len(r.o.Topology.BankNames())
	if month := len("2006-01"); inUse && chart.Today != "" && oldest[:month] < chart.Today[:month] {
		r.host.Notef("%s has dates back to %s, but its lines count in the books of today, %s. To book them on their dates, pass --columns %s",
			r.o.Name, oldest, chart.Today, safetext.ShellWord("effective_date="+column))
	}
}

// termsBeside describes a transfer's effective date and overdraw if another transfer has different ones.
func termsBeside(t, other *client.Transfer) (text string) {
	switch {
	case t.EffectiveDate == other.EffectiveDate:
	case t.EffectiveDate == "":
		text = " without an effective date"
	default:
		text = " with the effective date " + t.EffectiveDate
	}
	if t.Overdraw && !other.Overdraw {
		text += " with overdraw"
	}
	return text
}
