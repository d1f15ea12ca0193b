package app

import (
	"strings"
	"time"
	_ "time/tzdata" // TZ must work on a machine without zone files

	"raftbank/internal/frontend/cli/exit"
)

// ParseStart reads a time, or a date, which stands for the first instant of that local day.
// Error: usage.
func (a *App) ParseStart(text string) (time.Time, error) { return a.parseTime(text, 0) }

// ParseEnd reads a time, or a date, which stands for the first instant of the following local day.
// Error: usage.
func (a *App) ParseEnd(text string) (time.Time, error) { return a.parseTime(text, 1) }

// ParsePeriod reads the values of --from and --to, as ParseStart and ParseEnd do. An empty one gives
// the zero time. Error: usage, also for a period that ends before it begins.
func (a *App) ParsePeriod(from, to string) (start, end time.Time, err error) {
	if from != "" {
		start, err = a.ParseStart(from)
	}
	if to == "" || err != nil {
		return start, end, err
	}
	if end, err = a.ParseEnd(to); err != nil {
		return start, end, err
	}
	// A date ends where the next one begins, so the client cannot tell this mistake from an empty period.
	endsOnEarlierDay := len(to) == len(time.DateOnly) && start.Equal(end)
	if from != "" && (start.After(end) || endsOnEarlierDay) {
		err = exit.Usagef("the period ends before it begins: --from is %s, and --to is %s", from, to)
	}
	return start, end, err
}

// parseTime reads a time, in which seconds, their fraction and the offset are optional. For a date,
// it returns the start of the local day that is daysLater after it. Error: usage.
func (a *App) parseTime(text string, daysLater int) (time.Time, error) {
	zoneErr := CheckLocalZone(a.Getenv("TZ"), time.Local)
	if day, err := time.Parse(time.DateOnly, text); err == nil {
		return startOfDay(day.AddDate(0, 0, daysLater), time.Local), zoneErr
	}
	for _, separator := range []string{"T", " "} {
		for _, clock := range []string{"15:04", time.TimeOnly} { // Parse accepts a fraction after seconds
			layout := time.DateOnly + separator + clock
			if t, err := time.Parse(layout+"Z07:00", text); err == nil {
				return t, nil
			}
			if t, err := time.ParseInLocation(layout, text, time.Local); err == nil {
				return t, zoneErr
			}
		}
	}
	return time.Time{}, exit.Usagef("invalid time %q: use the format 2026-12-31 or 2026-12-31T18:00:00Z", text)
}

// CheckLocalZone returns a usage error if package time could not load the zone that the variable TZ
// names. It then silently uses a local zone with the name UTC.
func CheckLocalZone(tz string, local *time.Location) error {
	switch strings.TrimPrefix(tz, ":") {
	case "", "UTC", "UTC0", "UTC+0", "UTC-0", "/etc/localtime": // a machine without that file is in UTC
		return nil
	}
	if local.String() != "UTC" {
		return nil
	}
	return exit.Usagef("unknown time zone %q in the environment variable TZ", tz).
		Hint("set TZ to an IANA name such as Europe/Berlin, or unset it")
}

// startOfDay returns the first instant at which the clocks of a zone have reached a date, which is
// given as midnight UTC. Where daylight saving time changes at midnight, a day has no 00:00 or has
// two, and time.Date may choose either side of the change.
func startOfDay(date time.Time, zone *time.Location) time.Time {
	// No zone is a whole day ahead of UTC, so the search begins before the date does.
	for t := date.Add(-24 * time.Hour).In(zone); ; {
		_, offsetSeconds := t.Zone()
		midnight := date.Add(-time.Duration(offsetSeconds) * time.Second).In(zone)
		if midnight.Before(t) { // the clocks jumped over it at t
			return t
		}
		_, change := t.ZoneBounds()
		if !change.After(t) || midnight.Before(change) {
			return midnight
		}
		t = change
	}
}

// AtUsage ends the help text of every --at flag.
const AtUsage = " at `TIME`, such as 2026-12-31T18:00:00Z; a date means the end of that day in your time zone"

// ParseMoment reads the value of --at: a time, or a date, which stands for the last instant of that
// local day. Error: usage.
func (a *App) ParseMoment(text string) (time.Time, error) {
	at, err := a.ParseEnd(text)
	if len(text) == len(time.DateOnly) {
		at = at.Add(-1)
	}
	if err == nil && at.IsZero() { // the client would take it for "now"
		at = at.Add(1)
	}
	return at, err
}
