package backupcmd

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/storage/backup"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/safetext"
)

// pointOf finds the backup that --point selects, and reads no other. "" selects the newest.
func pointOf(ctx context.Context, store backup.Store, text string) (*backup.Point, error) {
	if text == "" {
		points, err := pointsOf(ctx, store)
		if err != nil {
			return nil, err
		}
		return newestPoint(store, points)
	}
	times, err := backup.Times(ctx, store)
	if err != nil {
		return nil, pointsError(store, err)
	}
	times = slices.DeleteFunc(times, func(t time.Time) bool { return !selectsPoint(text, &backup.Point{Time: t}, time.Local) })
	switch len(times) {
	case 0:
		return nil, exit.Usagef("%s contains no backup that matches %s", store, text).Hint("%s", listBackupsHint(store))
	case 1:
		points, err := backup.PointsAt(ctx, store, times)
		if err != nil {
			return nil, pointsError(store, err)
		}
		return &points[0], nil
	}
	var names []string
	for _, t := range times {
		names = append(names, (&backup.Point{Time: t}).Name())
	}
	return nil, exit.Usagef("ambiguous --point: %d backups match %s: %s", len(names), text, strings.Join(names, ", ")).
		Hint("give one of these names, which are in UTC")
}

// pointToRestore is pointOf, but only warns about damaged backups that are older than the newest.
func pointToRestore(ctx context.Context, store backup.Store, text string, tellf func(string, ...any)) (*backup.Point, error) {
	if text != "" {
		return pointOf(ctx, store, text)
	}
	points, err := backup.Points(ctx, store)
	damage, ok := errors.AsType[*backup.DamagedPoint](err)
	if ok && len(points) > 0 && damage.Time.Before(points[len(points)-1].Time) {
		tellf("warning: %s", safetext.Escape(damage.Error()))
	} else if err != nil {
		return nil, pointsError(store, err)
	}
	return newestPoint(store, points)
}

// newestPoint returns the last of points, which is the backup with the highest cut number. It fails
// if the backups belong to several banks, or if an older backup has more rows.
func newestPoint(store backup.Store, points []backup.Point) (*backup.Point, error) {
	newest := &points[len(points)-1]
	if slices.ContainsFunc(points, func(p backup.Point) bool { return p.Bank != newest.Bank }) { // their cuts cannot be compared
		return nil, exit.Usagef("%s contains backups of several banks: select one with --point", store).Hint("%s", listBackupsHint(store))
	}
	for _, p := range slices.Backward(points) {
		if p.Rows() > newest.Rows() {
			return nil, exit.Errorf(client.CodeViolation, "backup %s has the highest cut, but fewer rows than backup %s, so one of them was changed: select one with --point",
				newest.Name(), p.Name()).Hint("%s", listBackupsHint(store))
		}
	}
	return newest, nil
}

func listBackupsHint(store backup.Store) string {
	return "to list the backups, run: raftbank backup list " + cmdline.Word(store.String())
}

// selectsPoint reports whether the value of --point selects a backup. The value is a prefix of the
// backup's name, or a time: "2026-05-03 16:03" selects any backup taken during that minute. Names
// are in UTC, but other commands read a time without an offset as local. Such a time therefore
// matches in both zones, so that it is refused if they select different backups.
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
