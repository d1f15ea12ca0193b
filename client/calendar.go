package client

import (
	"fmt"
	"math"
	"regexp"
	"time"

	"raftbank/api"
	"raftbank/internal/client/chart"
	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi/zone"
	"raftbank/internal/text/zonename"
)

// badBooks is a usage error of a request about the company's books.
func badBooks(format string, args ...any) *Error {
	return &Error{Code: CodeUsage, Phase: "route", Message: fmt.Sprintf(format, args...)}
}

// parseDay reads a date such as 2026-12-31. An empty text is day 0. what names the date in an error.
func parseDay(what, text string) (ledger.Day, error) {
	if text == "" {
		return 0, nil
	}
	t, err := time.Parse(time.DateOnly, text)
	if err != nil {
		return 0, badBooks("invalid %s %.100q: must be a day of the calendar in the form 2026-12-31", what, text)
	}
	day := t.Unix() / int64(ledger.DayNs/time.Second)
	if day < 1 || day >= math.MaxUint16 {
		return 0, badBooks("invalid %s %s: must be from %s to %s", what, text, dateOf(1), dateOf(math.MaxUint16-1))
	}
	return ledger.Day(day), nil
}

func dateOf(day ledger.Day) string { return api.DateOf(day) }

// ianaName matches the names of the IANA database. A machine's zone directory also has files such as
// localtime, posixrules and right/UTC, which other machines lack or read differently.
var ianaName = regexp.MustCompile(`^((Africa|America|Antarctica|Arctic|Asia|Atlantic|Australia|Etc|Europe|Indian|Pacific)/([A-Z][\w-]*/)?)?[A-Z][\w+-]*$`)

// checkZoneName checks the name of a zone that a bank is to get. Error: usage.
func checkZoneName(name string) error {
	if current := zonename.Current(name); current != name {
		return badBooks("%s is a former name, whose rules many machines do not update: use %s, or the zone of your own city", name, current)
	}
	if ianaName.MatchString(name) && name != "Local" && name != "Factory" {
		if _, err := time.LoadLocation(name); err == nil {
			return nil
		}
	}
	return badBooks("unknown time zone %.100q: use an IANA name, such as Europe/Berlin or UTC", name)
}

// zoneOf loads the time zone of a chart.
func zoneOf(c *ledger.Chart) (zone.Zone, error) { return zoneThrough(c, 0) }

// zoneThrough is like zoneOf, for a caller that needs only the days up to last; 0 means all days.
// The chart records the offsets of closed days, so those days need no time zone data on this
// machine.
func zoneThrough(c *ledger.Chart, last ledger.Day) (zone.Zone, error) {
	z, ok := zone.Load(chart.ZoneOf(c), &c.Offsets)
	if !ok && (last == 0 || c.NeedsZoneData(last)) {
		return zone.Zone{}, badBooks("this machine does not know the bank's time zone %s: install its time zone data, or import time/tzdata", z)
	}
	return z, nil
}
