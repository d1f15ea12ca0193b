package payrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"raftbank/client"
	"raftbank/internal/frontend/cli/precheck"
)

// effectiveDates checks the effective dates of a file. The zero value is ready, and asks the bank
// nothing until a line has terms.
type effectiveDates struct {
	checked       map[string]error // nil for a valid date
	lockedThrough string           // the last locked day, as of the first check
}

// check returns what is wrong with a line's date as invalid. err is a failed request, or a bank that
// must be upgraded before it accepts the line's terms.
func (d *effectiveDates) check(ctx context.Context, b Bank, p *line) (invalid, err error) {
	date := p.EffectiveDate
	if invalid, ok := d.checked[date]; ok || !p.HasTerms() {
		return invalid, nil
	}
	if d.checked == nil {
		chart, err := b.Books().Chart(ctx)
		if err == nil {
			err = b.Books().CheckEffectiveDate(ctx, chart.Today) // only the bank can be the cause of an error
		}
		if err != nil {
			return nil, err
		}
		d.checked, d.lockedThrough = map[string]error{}, cmp.Or(chart.ClosingThrough, chart.ClosedThrough)
	}
	err = b.Books().CheckEffectiveDate(ctx, date)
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
