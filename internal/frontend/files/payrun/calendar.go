package payrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/text/human"
	"raftbank/internal/text/zonename"
)

// Calendar compares the dates of a file with the bank's books. It queries the bank on first use,
// and caches the answers.
type Calendar struct {
	bank    access
	chart   *client.Chart
	zone    *time.Location
	places  map[string]*time.Location // the zones that the file names
	checked map[string]error          // nil for a valid date
}

// NewCalendar returns the calendar of a bank.
func NewCalendar(c bank.Client) *Calendar {
	return &Calendar{bank: newAccess(c, nil), places: map[string]*time.Location{}, checked: map[string]error{}}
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

// instant combines a date with a payfile.Payment.ZonedTime, such as "23:30 +01:00" or
// "9:15PM Europe/Berlin". The error is for the user.
func (c *Calendar) instant(date, zonedTime string) (time.Time, error) {
	clock, zone, _ := strings.Cut(zonedTime, " ")
	place := time.UTC
	switch {
	case zone == "Z", zone == "UTC", zone == "GMT":
		zone = ""
	case zone[0] != '+' && zone[0] != '-':
		place = c.place(zone)
		if place == nil {
			return time.Time{}, fmt.Errorf("the time zone %s in the effective date's header is unknown or ambiguous: replace it with a name "+
				"such as America/Los_Angeles or an offset such as UTC-8, or delete it to book on the days as written", human.Quote(zone))
		}
		zone = ""
	}
	for _, clockForm := range []string{" 15:04", " 3:04PM"} {
		for _, zoneForm := range []string{"", "Z07:00", "Z07", "Z0700"} {
			at, err := time.ParseInLocation(time.DateOnly+clockForm+zoneForm, date+" "+clock+zone, place)
			if err == nil {
				return at, nil
			}
		}
	}
	return time.Time{}, fmt.Errorf("the effective date has the invalid time %s", zonedTime)
}

// place returns the zone with a name such as Europe/Berlin, or nil. Names such as EST do not count:
// people use them in summer too.
func (c *Calendar) place(name string) *time.Location {
	place, known := c.places[name]
	if !known && strings.Contains(name, "/") {
		place, _ = zonename.Load(name) // nil after an error
		c.places[name] = place
	}
	return place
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
		at, invalid := c.instant(t.EffectiveDate, zonedTime)
		if invalid != nil {
			return t, invalid, nil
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
		if c.zone, err = zonename.Load(c.chart.TimeZone); err != nil {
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

// Mixed returns a problem if only some lines have an effective date, and otherwise nil. d must count
// as undated only the lines that have no outcome yet. err reports a failed request.
func (c *Calendar) Mixed(ctx context.Context, d Dating) (_ *payfile.Problem, err error) {
	if d.undated == 0 || d.dated == 0 {
		return nil, nil
	}
	chart, err := c.Chart(ctx)
	if err != nil {
		return nil, err
	}
	return &payfile.Problem{Line: d.firstUndated, Text: fmt.Sprintf("the file has %s without an effective date, among others that have one: "+
		"give each its date, or %s to book it today", human.Plural(d.undated, "line"), chart.Today)}, nil
}
