package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/backup"
	"raftbank/internal/report"
	"raftbank/internal/restore"
)

func newBackupCmd(a *App) *cobra.Command {
	cmd := a.newCommand("backup DIR", "Copy the whole bank, as it is at one moment, into a directory",
		"The bank works meanwhile. Again into the same directory it copies only what is new, and each earlier backup stays good.\n"+
			"After an interruption run it again: it goes on. The files hold customers' data, and no keys.",
		func(ctx context.Context, args []string) error { return a.runBackup(ctx, args[0]) })
	cmd.Example = "  raftbank backup /backups/bank\n  raftbank backup verify /backups/bank"
	var point string
	verify := a.newCommand("verify DIR", "Work out every balance of a backup, and compare the totals with what the audit has proven",
		"It needs no bank. Exit 7 if the backup is damaged, or a file is missing.",
		func(ctx context.Context, args []string) error { return a.verifyBackup(ctx, args[0], point) })
	list := a.newCommand("list DIR", "List the backups of a directory", "",
		func(_ context.Context, args []string) error { return a.listBackups(args[0]) })
	pointFlag(verify, &point)
	for _, c := range []*cobra.Command{verify, list} {
		c.Annotations = map[string]string{needsNoConfig: ""}
	}
	cmd.AddCommand(verify, list)
	return cmd
}

func pointFlag(cmd *cobra.Command, point *string) {
	cmd.Flags().StringVar(point, "point", "", "`TIME` of the backup, as backup list shows it; its beginning is enough (default: the newest)")
}

func (a *App) runBackup(ctx context.Context, dir string) error {
	v, began := report.Backup{}, a.now()
	taken, err := ask(ctx, a, func(c bank) (client.Backup, error) {
		return c.Backup(ctx, dir, client.BackupOptions{Version: version, Progress: func(done, of uint64) {
			a.progress(fmt.Sprintf("%s of %s", count(done), plural(int(of), "row")))
		}})
	})
	a.progress("")
	v.Backup, v.ElapsedMs = taken, a.now().Sub(began).Milliseconds()
	return a.answer(&v, &v.Error, err, func(w io.Writer) {
		if err != nil {
			return
		}
		if a.Format != FormatTable {
			a.grid(w, "point #rows #new_rows #bytes #elapsed_ms", "", [][]string{{v.Point, fmt.Sprint(v.Rows), fmt.Sprint(v.New), fmt.Sprint(v.Bytes), fmt.Sprint(v.ElapsedMs)}})
			return
		}
		a.spread(w, fmt.Sprintf("  %s, as the bank was at cut %d: %s, %s of them new", v.Point, v.Cut, plural(int(v.Rows), "row"), count(v.New)), "OK")
		_, _ = fmt.Fprintf(w, "  %s written in %s\n", sizeText(v.Bytes), roughly(time.Duration(v.ElapsedMs)*time.Millisecond))
		if !v.Noted {
			a.notef("the backup is good. Not every cluster could note its time, so status and metrics may show an earlier one")
		}
	})
}

// sizeText is a number of bytes for people.
func sizeText(n int64) string {
	switch {
	case n < 10_000:
		return fmt.Sprintf("%d bytes", n)
	case n < 10_000_000:
		return fmt.Sprintf("%d kB", n/1000)
	}
	return fmt.Sprintf("%s MB", count(uint64(n/1_000_000)))
}

// pointsOf returns the backups of a directory: one at least.
func pointsOf(dir string) ([]backup.Point, error) {
	points, err := backup.Points(dir)
	if errors.Is(err, backup.ErrNone) {
		return nil, usageError("%v", err).hint("take one: raftbank backup %s", shellWord(dir))
	}
	if err != nil {
		return nil, failure(client.CodeInternal, "%v", err)
	}
	return points, nil
}

// pointOf finds a backup by the beginning of its name; "": the newest.
func pointOf(dir, name string) (*backup.Point, error) {
	points, err := pointsOf(dir)
	if err != nil {
		return nil, err
	}
	other := func(p backup.Point) bool { return p.Bank != points[0].Bank }
	if name == "" && slices.ContainsFunc(points, other) { // their cuts cannot be compared
		return nil, usageError("%s has backups of several banks: name one with --point", dir).hint("see them: raftbank backup list %s", shellWord(dir))
	}
	var found []string
	var p *backup.Point
	for i := range points {
		if strings.HasPrefix(points[i].Name(), name) {
			p, found = &points[i], append(found, points[i].Name())
		}
	}
	switch {
	case p == nil:
		return nil, usageError("%s has no backup of %s", dir, name).hint("see them: raftbank backup list %s", shellWord(dir))
	case name != "" && len(found) > 1:
		return nil, usageError("%d backups begin with %s: %s", len(found), name, strings.Join(found, ", "))
	}
	return p, nil
}

// earlier says what may help if a backup is not good.
func earlier(dir string) string {
	return fmt.Sprintf("an earlier one may be good, which --point names: raftbank backup list %s", shellWord(dir))
}

func (a *App) listBackups(dir string) error {
	points, err := pointsOf(dir)
	if err != nil {
		return err
	}
	v := report.Backups{Dir: dir}
	for i := range points {
		p := &points[i]
		v.Points = append(v.Points, report.BackupPoint{Point: p.Name(), Time: p.Time, Bank: p.Bank, Cut: p.Cut, Rows: p.Rows()})
	}
	return a.answer(&v, &v.Error, nil, func(w io.Writer) {
		var rows [][]string
		for _, p := range v.Points {
			rows = append(rows, []string{p.Point, fmt.Sprint(p.Rows), fmt.Sprint(p.Cut), p.Bank})
		}
		a.grid(w, "point #rows #cut bank", "bank", rows)
	})
}

// working shows how far a restore is.
func (a *App) working(doing string) restore.Progress {
	var mu sync.Mutex
	var last time.Time // guarded by mu
	return func(done, of uint64) {
		mu.Lock()
		defer mu.Unlock()
		if now := a.now(); now.Sub(last) > time.Second {
			last = now
			a.progress(fmt.Sprintf("%s: %d %%", doing, 100*done/max(of, 1)))
		}
	}
}

func (a *App) verifyBackup(ctx context.Context, dir, name string) error {
	p, err := pointOf(dir, name)
	if err != nil {
		return err
	}
	v, began := report.Verified{Point: p.Name(), Rows: p.Rows()}, a.now()
	err = restore.Verify(ctx, dir, p, a.working("verifies"))
	a.progress("")
	if err != nil && !errors.Is(err, context.Canceled) {
		err = failure(client.CodeViolation, "backup %s is not good: %v", p.Name(), err).hint("%s", earlier(dir))
	}
	v.OK, v.ElapsedMs = err == nil, a.now().Sub(began).Milliseconds()
	return a.answer(&v, &v.Error, err, func(w io.Writer) {
		switch {
		case err != nil:
		case a.Format != FormatTable:
			a.grid(w, "point #rows #elapsed_ms", "", [][]string{{v.Point, fmt.Sprint(v.Rows), fmt.Sprint(v.ElapsedMs)}})
		default:
			a.spread(w, fmt.Sprintf("  %s: every balance follows from %s, and the totals are those of the audit", v.Point, plural(int(v.Rows), "row")), "OK")
		}
	})
}
