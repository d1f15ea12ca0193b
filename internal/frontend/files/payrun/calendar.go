package payrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/text/human"
)

// Calendar compares the dates of a file with the bank's books. It queries the bank on first use,
// and caches the answers.
type Calendar struct {
	bank    access
	chart   *client.Chart
	zone    *time.Location
	checked map[string]error // nil for a valid date
}

// NewCalendar returns the calendar of a bank.
func NewCalendar(c bank.Client) *Calendar {
	return &Calendar{bank: newAccess(c, nil), checked: map[string]error{}}
}

// Chart returns the bank's chart as it was at the first call.
func (c *Calendar) Chart(ctx context.Context) (*client.Chart, error) {
	if c.chart == nil {
		chart, err := c.bank.books.Chart(ctx)
		if err != nil {
			return nil, err
		}
		c.chart = &chart
	}
	return c.chart, nil
}

// instant combines a date with a payfile.Payment.ZonedTime, such as "23:30 +01:00".
func instant(date, zonedTime string) (_ time.Time, ok bool) {
	for _, clock := range []string{" 15:04 ", " 3:04PM "} {
		for _, zone := range []string{"Z07:00", "Z07", "Z0700", "UTC", "GMT"} {
			if t, err := time.Parse(time.DateOnly+clock+zone, date+" "+zonedTime); err == nil {
				return t, true
			}
		}
	}
	return time.Time{}, false
}

// Terms returns a line's terms, with the effective date converted to the bank's time zone. invalid
// says why the bank would not accept the terms; closed periods are checked by Locked instead. err
// reports a failure of the check itself, such as a failed request.
func (c *Calendar) Terms(ctx context.Context, t bank.Terms, zonedTime string) (_ bank.Terms, invalid, err error) {
	if t == (bank.Terms{}) {
		return t, nil, nil
	}
	chart, err := c.Chart(ctx)
	if err != nil {
		return t, nil, err
	}
	if zonedTime != "" {
		at, ok := instant(t.EffectiveDate, zonedTime)
		if !ok {
			return t, fmt.Errorf("the effective date has the invalid time %s", zonedTime), nil
		}
		if t.EffectiveDate, err = c.dayOf(at); err != nil {
			return t, nil, err
		}
	}
	invalid, err = c.check(ctx, cmp.Or(t.EffectiveDate, chart.Today)) // overdraw needs the same format level
	if invalid != nil && t.EffectiveDate != "" {
		invalid = fmt.Errorf("%w. To leave the column out, pass --columns effective_date=", invalid)
	}
	return t, invalid, err
}

// dayOf returns the day of a moment in the bank's zone. Chart must have succeeded before.
func (c *Calendar) dayOf(at time.Time) (day string, err error) {
	if c.zone == nil {
		if c.zone, err = time.LoadLocation(c.chart.TimeZone); err != nil {
			return "", exit.Usagef("this machine does not know the bank's time zone %s: install its time zone data", c.chart.TimeZone)
		}
	}
	return at.In(c.zone).Format(time.DateOnly), nil
}

func (c *Calendar) check(ctx context.Context, date string) (invalid, err error) {
	if invalid, ok := c.checked[date]; ok {
		return invalid, nil
	}
	err = c.bank.files.CheckDate(ctx, date)
	if e, ok := errors.AsType[*client.Error](err); err != nil && (!ok || e.Code != client.CodeUsage || e.OtherConfiguration()) {
		return nil, err
	}
	c.checked[date] = err
	return err, nil
}

// Locked returns an error for a date in a closed period. Terms or Chart must have succeeded before.
func (c *Calendar) Locked(date string) error {
	if date == "" {
		return nil
	}
	if through := cmp.Or(c.chart.ClosingThrough, c.chart.ClosedThrough); date <= through {
		return fmt.Errorf("its effective date is %s, but the books are closed through %s", date, through)
	}
	return nil
}

// Dating counts the lines that are about to be sent with and without an effective date.
type Dating struct {
	dated, undated, firstUndated int

	moved payfile.Problems // lines whose times are on another day in the bank's zone
}

// Add counts a line. written is its effective date in the file, and date is that in the bank's zone.
func (d *Dating) Add(line int, written, date string) {
	if date != written {
		d.moved.Add(line, fmt.Sprintf("%s counts as %s", written, date))
	}
	if date != "" {
		d.dated++
		return
	}
	d.undated++
	d.firstUndated = cmp.Or(d.firstUndated, line)
}

// ZoneNote says which lines have moved to another day, if the bank has no time zone yet and so may
// be in UTC by oversight. Otherwise it returns "".
func (c *Calendar) ZoneNote(d Dating) string {
	if d.moved.Count == 0 || c.chart.TimeZoneFixed { // Terms has read the chart to move a line
		return ""
	}
	return fmt.Sprintf("the bank has no time zone yet, so times are read in %s, which moves %s to another day. The first is %v. "+
		"To choose a zone before you pay, run: raftbank books zone ZONE", c.chart.TimeZone, human.Plural(d.moved.Count, "line"), &d.moved.First[0])
}

// Warnings returns the reasons to think that the undated lines do not belong in today's books.
func (c *Calendar) Warnings(ctx context.Context, file *payfile.Summary, d Dating) (warnings []string) {
	if d.undated == 0 {
		return nil
	}
	if d.dated > 0 {
		warnings = append(warnings, fmt.Sprintf("%s without an effective date will be booked today, unlike the others; the first is line %d",
			human.Plural(d.undated, "line"), d.firstUndated))
	}
	for _, letter := range slices.Sorted(maps.Keys(file.UnusedDates)) {
		chart, err := c.Chart(ctx)
		if err != nil { // advice must not stop a run
			break
		}
		if file.UnusedDates[letter] < chart.Today {
			warnings = append(warnings, fmt.Sprintf("%s has past dates, but the lines will be booked today, %s. "+
				"To book them on those dates, pass --columns effective_date=%s, or confirm today with --columns effective_date=", columnName(file, letter), chart.Today, letter))
		}
	}
	return warnings
}

func columnName(file *payfile.Summary, letter string) string {
	for _, c := range slices.Concat(file.Columns, file.Ignored) {
		if c.Letter == letter && c.Header != "" {
			return fmt.Sprintf("column %s (%s)", letter, human.Quote(c.Header))
		}
	}
	return "column " + letter
}
