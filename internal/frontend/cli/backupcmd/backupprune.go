package backupcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/storage/agestore"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/prune"
	"raftbank/internal/storage/restore"
	"raftbank/internal/storage/s3store"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/human"
)

func newPruneCmd(a *app.App) *cobra.Command {
	var where storeFlags
	var within string
	o := prune.Options{Progress: func(doing string) restore.Progress { return restoreProgress(a, doing) }}
	cmd := a.NewCommand("prune DIR", "Remove old backups and erased text, and merge small files",
		"Keeps the newest backup and each one that any --keep flag selects. Without such a flag, it keeps all of them. "+
			"Hours, days, weeks, months and years are in UTC, and only those that have a backup count.\n\n"+
			"Text that was erased or replaced before the newest backup is removed from every backup that is kept. "+
			"Of an account's metadata, older backups keep the keys whose values have not changed.\n\n"+
			"It can run while backups are taken, and can be interrupted and repeated. A second prune is refused while one runs. "+
			"No running bank is needed. An encrypted location needs --identity and every --recipient. To change keys, "+
			"put an old and a new secret key in the identity file, and name the old public key in --drop-recipient.\n\n"+
			"Exit code 7 means that nothing was changed because the newest "+
			"backup is damaged or incomplete, or does not continue the others.",
		where.with(a, func(ctx context.Context, store backup.Store) (err error) {
			if o.Rule.Within, err = parseWithin(within); err != nil {
				return err
			}
			return pruneBackups(ctx, a, store, o)
		}))
	where.forWriting(cmd)
	flags := cmd.Flags()
	flags.StringVar(&within, "keep-within", "", "keep the backups taken within `PERIOD` before the newest, in days and hours, such as 7d or 36h")
	flags.UintVar(&o.Rule.Last, "keep-last", 0, "keep the `N` newest backups")
	flags.UintVar(&o.Rule.Hourly, "keep-hourly", 0, "keep the last backup of each of the last `N` hours")
	flags.UintVar(&o.Rule.Daily, "keep-daily", 0, "keep the last backup of each of the last `N` days")
	flags.UintVar(&o.Rule.Weekly, "keep-weekly", 0, "keep the last backup of each of the last `N` weeks")
	flags.UintVar(&o.Rule.Monthly, "keep-monthly", 0, "keep the last backup of each of the last `N` months")
	flags.UintVar(&o.Rule.Yearly, "keep-yearly", 0, "keep the last backup of each of the last `N` years")
	flags.StringSliceVar(&o.Drop, "drop-recipient", nil, "let the age public `KEY` lose its access to all backups; may be repeated")
	flags.BoolVar(&o.DryRun, "dry-run", false, "check the backups and report what would be done, but change nothing")
	cmd.Example = "  raftbank backup prune /backups/bank --keep-within 2d --keep-daily 30\n" +
		"  raftbank backup prune /backups/bank --keep-daily 30 --keep-monthly 12"
	cmd.Annotations = map[string]string{app.NeedsNoConfig: ""}
	return cmd
}

// parseWithin reads days and hours. It refuses "m", which means months in other backup tools.
func parseWithin(text string) (time.Duration, error) {
	m := regexp.MustCompile(`^(?:([0-9]{1,4})d)?(?:([0-9]{1,5})h)?$`).FindStringSubmatch(text)
	if m == nil {
		return 0, exit.Usagef("invalid --keep-within %q: must be up to 9999 days, hours, or both, such as 7d, 36h or 1d12h", text)
	}
	days, _ := strconv.Atoi("0" + m[1]) // the pattern admits only numbers that fit
	hours, _ := strconv.Atoi("0" + m[2])
	return time.Duration(24*days+hours) * time.Hour, nil
}

// pruneLocked reads the backups and prunes them, while no other prune can change them.
func pruneLocked(ctx context.Context, store backup.Store, o prune.Options, waiting func(lock string)) (result prune.Result, err error) {
	work := func(ctx context.Context) error {
		points, err := pointsOf(ctx, store)
		if err != nil {
			return err
		}
		result, err = prune.Run(ctx, store, points, o)
		return err
	}
	if o.DryRun {
		err = work(ctx)
	} else {
		err = prune.Exclusively(ctx, store, waiting, work)
	}
	return result, err
}

func pruneBackups(ctx context.Context, a *app.App, store backup.Store, o prune.Options) error {
	// List the backups first, so that no lock is created in a mistyped location.
	_, err := backup.Times(ctx, store)
	if err != nil {
		return pointsError(store, err)
	}
	if err := agestore.CheckReadBack(store); err != nil {
		return exit.Usagef("%v, so nothing was changed", err).
			Hint("a prune reads back what it writes: add a new secret key to the identity file, and keep the old ones in it")
	}
	v := struct {
		prune.Result
		DryRun bool          `json:"dry_run"`
		Error  *client.Error `json:"error,omitempty"`
	}{DryRun: o.DryRun}
	o.Now = a.Now()
	v.Result, err = pruneLocked(ctx, store, o, func(lock string) {
		a.Tellf("waiting up to 2 minutes to see whether another prune is running. If it was killed, delete %q from the location to continue now", lock)
	})
	a.Progress("")
	var leftOut prune.LeftOutError
	switch denied := accessError(err); {
	case errors.As(err, new(*exit.Error)):
		return err
	case errors.As(err, &leftOut):
		err = exit.Usagef("%v", err).
			Hint("nothing was changed. Add --recipient for each key that you want to keep, or else add --drop-recipient %s", cmdline.Word(strings.Join(leftOut.Keys, ",")))
	case errors.Is(err, prune.ErrBusy):
		err = exit.Errorf(client.CodeUnavailable, "%v on %s, so nothing was changed", err, store).Hint("run the command again when it has finished")
	case denied != nil:
		err = denied
	case err == nil || errors.Is(err, context.Canceled):
	case errors.Is(err, prune.ErrUnsound):
		err = exit.Errorf(client.CodeViolation, "%v", err)
	default:
		err = exit.Errorf(client.CodeInternal, "%v", err).Hint("fix the problem and run the command again")
	}
	return a.Answer(&v, &v.Error, err, func(w io.Writer) {
		switch {
		case err != nil:
		case a.Format != output.Table:
			a.Grid(w, "point #kept #removed #files_before #files_after #files_written #blanked_rows", "", [][]string{{
				v.Newest, fmt.Sprint(v.Kept), fmt.Sprint(len(v.Removed)), fmt.Sprint(v.FilesBefore), fmt.Sprint(v.FilesAfter), fmt.Sprint(v.FilesWritten), fmt.Sprint(v.Blanked),
			}})
		default:
			printPruned(a, w, &v.Result, o.DryRun)
		}
	})
}

func printPruned(a *app.App, w io.Writer, r *prune.Result, dryRun bool) {
	a.Style().Spread(w, fmt.Sprintf("  %s kept, %s removed", human.Plural(r.Kept, "backup"), human.Count(len(r.Removed))), "OK")
	_, _ = fmt.Fprintf(w, "  files of rows: %s before, %s after, %s written\n", human.Count(r.FilesBefore), human.Count(r.FilesAfter), human.Count(r.FilesWritten))
	_, _ = fmt.Fprintf(w, "  text erased before %s: blanked in %s\n", r.Newest, human.Plural(int(r.Blanked), "row"))
	if r.Reencrypted > 0 {
		_, _ = fmt.Fprintf(w, "  %s re-encrypted for the given recipients\n", human.Plural(r.Reencrypted, "more file"))
	}
	if dryRun {
		_, _ = fmt.Fprintln(w, "  dry run: nothing was changed")
	}
}

func newRedactCmd(a *app.App) *cobra.Command {
	var where storeFlags
	var point string
	cmd := a.NewCommand("redact FROM TO", "Copy a backup without references and metadata",
		"Writes one backup to an empty directory or S3 prefix, without any text that could be erased. Account names are "+
			"kept. The copy verifies against the same signed checkpoints, so it can be given to an auditor.\n\n"+
			"--identity decrypts FROM, and --recipient encrypts TO. No running bank is needed.",
		func(ctx context.Context, args []string) error {
			from, to := where, where
			from.keys, to.keys = agestore.Keys{IdentityFile: where.keys.IdentityFile}, agestore.Keys{Recipients: where.keys.Recipients}
			if !isURL(args[1]) {
				to.s3 = s3store.Options{}
			} else if !isURL(args[0]) {
				from.s3 = s3store.Options{}
			}
			source, err := from.open(a, args[0])
			if err != nil {
				return err
			}
			c := prune.Copy{From: source, Progress: restoreProgress(a, "copying")}
			if c.To, err = to.open(a, args[1]); err != nil {
				return err
			}
			if c.Point, err = pointOf(ctx, source, point); err != nil {
				return err
			}
			return redactBackup(ctx, a, c)
		})
	where.forWriting(cmd)
	pointFlag(cmd, &point)
	cmd.Example = "  raftbank backup redact /backups/bank for-auditor"
	cmd.Annotations = map[string]string{app.NeedsNoConfig: ""}
	return cmd
}

func redactBackup(ctx context.Context, a *app.App, c prune.Copy) error {
	blanked, err := c.Run(ctx)
	a.Progress("")
	switch denied := accessError(err); {
	case denied != nil:
		err = denied
	case err == nil || errors.Is(err, context.Canceled):
	case errors.Is(err, prune.ErrNotEmpty):
		err = exit.Usagef("%v", err).Hint("use a new location, or delete its files")
	default:
		err = exit.Errorf(client.CodeInternal, "%v", err).Hint("the copy is incomplete: delete its files before you run the command again")
	}
	v := struct {
		Point   string        `json:"point"`
		Rows    uint64        `json:"rows"`
		Blanked uint64        `json:"blanked_rows"`
		Error   *client.Error `json:"error,omitempty"`
	}{Point: c.Point.Name(), Rows: c.Point.Rows(), Blanked: blanked}
	return a.Answer(&v, &v.Error, err, func(w io.Writer) {
		switch {
		case err != nil:
		case a.Format != output.Table:
			a.Grid(w, "point #rows #blanked_rows", "", [][]string{{v.Point, fmt.Sprint(v.Rows), fmt.Sprint(v.Blanked)}})
		default:
			a.Style().Spread(w, fmt.Sprintf("  %s: %s copied, text blanked in %s", v.Point, human.Plural(int(v.Rows), "row"), human.Count(v.Blanked)), "OK")
		}
	})
}
