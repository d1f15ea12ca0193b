package cli

import "time"

func sum(counts map[string]int) int {
	total := 0
	for _, n := range counts {
		total += n
	}
	return total
}

// clockText formats a time in Unix nanoseconds. It omits the date if that is today.
func (a *App) clockText(ns int64) string { return a.timeText(time.Unix(0, ns)) }

// timeText is clockText for a time.Time. A hold's expiry can be beyond the range of Unix
// nanoseconds.
func (a *App) timeText(t time.Time) string {
	if t.Format(time.DateOnly) == a.now().Format(time.DateOnly) {
		return t.Format(time.TimeOnly)
	}
	return t.Format(time.DateOnly + " 15:04")
}
