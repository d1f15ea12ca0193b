package prune

import (
	"fmt"
	"slices"
	"time"

	"raftbank/internal/storage/backup"
)

// Rule says which backups to keep: the newest one, and every backup that at least one field
// selects. The zero Rule keeps all of them.
type Rule struct {
	// Within keeps the backups taken at most this long before the newest one.
	Within time.Duration
	// Last keeps this many of the newest backups.
	Last uint
	// Hourly keeps the last backup of each of the newest n hours that have a backup. The other
	// fields do the same for their periods. Periods are in UTC.
	Hourly, Daily, Weekly, Monthly, Yearly uint
}

// kept returns the points that the rule keeps, the oldest first. The newest is always among them.
func (r Rule) kept(points []backup.Point, now time.Time) []backup.Point {
	expired := map[string]bool{}
	for _, p := range r.expired(points, now) {
		expired[p.Name()] = true
	}
	return slices.DeleteFunc(slices.Clone(points), func(p backup.Point) bool { return expired[p.Name()] })
}

// expired returns the points that the rule does not keep. Both lists have the oldest first.
func (r Rule) expired(points []backup.Point, now time.Time) (expired []backup.Point) {
	if r == (Rule{}) {
		return nil
	}
	keep := make([]bool, len(points))
	for _, periods := range []struct {
		count uint
		of    func(time.Time) string
	}{
		{max(r.Last, 1), layout(time.RFC3339Nano)},
		{r.Hourly, layout("2006-01-02T15")},
		{r.Daily, layout(time.DateOnly)},
		{r.Weekly, func(t time.Time) string { return fmt.Sprint(t.ISOWeek()) }},
		{r.Monthly, layout("2006-01")},
		{r.Yearly, layout("2006")},
	} {
		seen := map[string]bool{}
		for i := len(points) - 1; i >= 0 && uint(len(seen)) < periods.count; i-- {
			if period := periods.of(points[i].Time.UTC()); !seen[period] {
				seen[period], keep[i] = true, true
			}
		}
	}
	end := points[len(points)-1].Time
	if end.After(now) { // one backup by a clock that is far ahead must not expire all others
		end = now
	}
	for i, p := range points {
		if !keep[i] && (r.Within == 0 || end.Sub(p.Time) > r.Within) {
			expired = append(expired, p)
		}
	}
	return expired
}

func layout(layout string) func(time.Time) string {
	return func(t time.Time) string { return t.Format(layout) }
}
