package cli

import (
	"context"
	"slices"
	"strings"
	"time"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/storage/backup"
	"raftbank/internal/text/safetext"
)

// pointOf finds the backup that --point selects; "" selects the newest.
func pointOf(ctx context.Context, store backup.Store, text string) (*backup.Point, error) {
	dir := store.String()
	points, err := pointsOf(ctx, store)
	if err != nil {
		return nil, err
	}
	list := "to list the backups, run: raftbank backup list " + safetext.ShellWord(dir)
	if text == "" {
		if slices.ContainsFunc(points, func(p backup.Point) bool { return p.Bank != points[0].Bank }) { // their cuts cannot be compared
			return nil, exit.Usagef("%s contains backups of several banks: select one with --point", dir).Hint("%s", list)
		}
		return &points[len(points)-1], nil
	}
	points = slices.DeleteFunc(points, func(p backup.Point) bool { return !selectsPoint(text, &p, time.Local) })
	switch len(points) {
	case 0:
		return nil, exit.Usagef("%s contains no backup that matches %s", dir, text).Hint("%s", list)
	case 1:
		return &points[0], nil
	}
	var names []string
	for i := range points {
		names = append(names, points[i].Name())
	}
	return nil, exit.Usagef("ambiguous --point: %d backups match %s: %s", len(names), text, strings.Join(names, ", ")).
		Hint("give one of these names, which are in UTC")
}

// selectsPoint reports whether a text is a prefix of a backup's name, or a time within whose last
// unit the backup was taken. Names are in UTC, but other commands read a time without an offset as
// local. Such a time selects by both readings, so that it is refused if they disagree.
func selectsPoint(text string, p *backup.Point, local *time.Location) bool {
	if strings.HasPrefix(p.Name(), text) {
		return true
	}
	text = strings.Replace(text, " ", "T", 1)
	for _, clock := range []string{"15:04", "15:04:05", "15:04:05.000"} {
		layout := time.DateOnly + "T" + clock
		for _, zone := range []*time.Location{time.UTC, local} {
			if p.Time.In(zone).Format(layout) == text {
				return true
			}
		}
		// Parse accepts a fraction that the layout lacks, which must not widen the match.
		if t, err := time.Parse(layout+"Z07:00", text); err == nil && strings.Contains(text, ".") == strings.Contains(clock, ".") {
			return p.Time.In(t.Location()).Format(layout) == t.Format(layout)
		}
	}
	return false
}
