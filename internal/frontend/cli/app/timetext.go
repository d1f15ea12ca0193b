package app

import "time"

// ClockText formats a time in Unix nanoseconds. It omits the date if that is today.
func (a *App) ClockText(ns int64) string { return a.TimeText(time.Unix(0, ns)) }

// TimeText is ClockText for a time.Time. A hold's expiry can be beyond the range of Unix
// nanoseconds.
func (a *App) TimeText(t time.Time) string {
	if t.Format(time.DateOnly) == a.Now().Format(time.DateOnly) {
		return t.Format(time.TimeOnly)
	}
	return t.Format(time.DateOnly + " 15:04")
}
