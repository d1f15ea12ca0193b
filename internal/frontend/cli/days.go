package cli

import "time"

// parseStart reads a time, or a date, which stands for the first instant of that local day.
// Error: usage.
func parseStart(text string) (time.Time, error) {
	if day, err := time.Parse(time.DateOnly, text); err == nil {
		return startOfDay(day, time.Local), nil
	}
	return parseTime(text)
}

// parseEnd reads a time, or a date, which stands for the first instant of the following local day.
// Error: usage.
func parseEnd(text string) (time.Time, error) {
	if day, err := time.Parse(time.DateOnly, text); err == nil {
		return startOfDay(day.AddDate(0, 0, 1), time.Local), nil
	}
	return parseTime(text)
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
