package cli

import "time"

func sum(counts map[string]int) int {
	total := 0
	for _, n := range counts {
		total += n
	}
	return total
}

// clockText tells people when something was: the time alone, if it was today.
func (a *App) clockText(ns int64) string { return a.timeText(time.Unix(0, ns)) }

// timeText is clockText for any time: one of a hold may lie too far ahead for nanoseconds.
func (a *App) timeText(t time.Time) string {
	if t.Format(time.DateOnly) == a.now().Format(time.DateOnly) {
		return t.Format(time.TimeOnly)
	}
	return t.Format(time.DateOnly + " 15:04")
}
