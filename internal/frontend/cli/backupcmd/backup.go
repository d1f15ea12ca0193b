package backupcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/frontend/backuploop"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/restore"
	"raftbank/internal/support/buildinfo"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/human"
)

// NewBackupCmd builds the command backup.
func NewBackupCmd(a *app.App) *cobra.Command {
	var where storeFlags
	var service backupService
	var fromData []string
	var cmd *cobra.Command
	o := opsapi.BackupOptions{Version: buildinfo.Version()}
	cmd = a.NewCommand("backup DIR", "Back up the bank to a directory or an S3 bucket",
		"Takes a consistent backup of all clusters while the bank keeps running. An audit fixes the point in "+
			"time, and the history up to that point is copied from followers. On a protected bank, the token needs "+
			"the operate right.\n\n"+
			"Backups are incremental: a backup into the same directory copies only what is new, and every earlier "+
			"backup there remains usable. If the command is interrupted, run it again to resume.\n\n"+
			"DIR may be s3://BUCKET/PREFIX. Credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, the "+
			"shared credentials file, or the machine's role, in that order.\n\n"+
			"With --every, the command runs until Ctrl-C or SIGTERM, and retries through outages of the bank and the store.\n\n"+
			"With --from-data, the command reads the data directories of stopped servers instead, at least one per cluster, as "+
			"\"raftbank restore\" does after the loss of a majority. It shows what is lost, and writes the rest to an empty DIR, for "+
			"servers that each restore their own directory. It needs temporary space for one server of every cluster, and for a "+
			"copy of each read-only directory.\n\n"+
			"The files contain customer data, but no keys; --recipient encrypts them. To use a backup, run \"raftbank restore\".",
		func(ctx context.Context, args []string) error {
			if cmd.Flags().Changed("every") {
				where.s3.Patience = backuploop.StorePatience
			}
			store, err := where.open(a, args[0])
			if err != nil {
				return err
			}
			if isURL(o.CheckpointDir) {
				return exit.Usagef("--checkpoints must be a local directory")
			}
			if fromData != nil {
				if cmd.Flags().Changed("every") || o.SigningKeyFile != "" || o.CheckpointDir != "" {
					return exit.Usagef("--from-data cannot be used with --every, --signing-key or --checkpoints")
				}
				return backUpSurvivors(ctx, a, store, fromData)
			}
			if cmd.Flags().Changed("every") {
				return service.run(ctx, a, store, o)
			}
			return runBackup(ctx, a, store, o)
		})
	where.forWriting(cmd)
	service.addFlags(cmd)
	signingFlags(cmd, &o)
	cmd.Flags().StringArrayVar(&fromData, "from-data", nil, "back up the data directories in `PATH` instead of a running bank; may be repeated")
	cmd.Example = "  raftbank backup /backups/bank\n  raftbank backup s3://acme-backups/bank --every 1m\n  raftbank backup verify /backups/bank"
	list := a.NewCommand("list DIR", "List the backups in a directory or an S3 bucket",
		"Each backup is named after the time at which it was taken. Pass that name to --point of \"raftbank backup "+
			"verify\" or \"raftbank restore\". A backup of surviving data is older than its name, so the list shows where each "+
			"cluster's data ends. No running bank is needed.",
		where.with(a, func(ctx context.Context, store backup.Store) error { return listBackups(ctx, a, store) }))
	where.forReading(list)
	list.Annotations = map[string]string{app.NeedsNoConfig: ""}
	cmd.AddCommand(newVerifyCmd(a), list, newPruneCmd(a), newRedactCmd(a), newKeygenCmd(a))
	return cmd
}

func pointFlag(cmd *cobra.Command, point *string) {
	cmd.Flags().StringVar(point, "point", "", "use the backup taken at `TIME`, such as 2026-12-26T13:09, or a unique prefix of a name in backup list (default: the newest)")
}

func runBackup(ctx context.Context, a *app.App, store backup.Store, o opsapi.BackupOptions) error {
	v, began := report.Backup{}, a.Now()
	o.Progress = func(done, of uint64) {
		a.Progress(fmt.Sprintf("%s of %s", human.Count(done), human.Plural(int(of), "row")))
	}
	taken, err := app.Ask(ctx, a, func(c app.Backend) (opsapi.Backup, error) { return c.BackupTo(ctx, store, o) })
	a.Progress("")
	if taken.Recopied > 0 {
		a.Tellf("warning: files of earlier backups were missing, so %s had to be copied again. Find out what deletes them", human.Plural(int(taken.Recopied), "row"))
	}
	if warning := backup.Recipients(taken.Recipients).Warning(); warning != "" {
		a.Tellf("warning: %s", warning)
	}
	v.Backup, v.ElapsedMs = taken, a.Now().Sub(began).Milliseconds()
	printed := printBackup(a, &v, err, o.CheckpointDir)
	if err == nil && !v.Noted && a.Format == output.Table {
		a.Notef("the backup succeeded, but not every cluster could record its time, so status and metrics may show an earlier backup")
	}
	return printed
}

// printBackup prints a backup that was taken, or else err.
func printBackup(a *app.App, v *report.Backup, err error, checkpointDir string) error {
	return a.Answer(v, &v.Error, err, func(w io.Writer) {
		if err != nil {
			return
		}
		if a.Format != output.Table {
			a.Grid(w, "point #rows #new_rows #bytes #elapsed_ms", "", [][]string{{v.Point, fmt.Sprint(v.Rows), fmt.Sprint(v.New), fmt.Sprint(v.Bytes), fmt.Sprint(v.ElapsedMs)}})
			return
		}
		a.Style().Spread(w, fmt.Sprintf("  backup %s at audit cut %d: %s, %s new", v.Point, v.Cut, human.Plural(int(v.Rows), "row"), human.Count(v.New)), "OK")
		_, _ = fmt.Fprintf(w, "  %s written in %s\n", human.Size(v.Bytes), human.Duration(time.Duration(v.ElapsedMs)*time.Millisecond))
		if n := len(v.Checkpoints); n > 0 {
			_, _ = fmt.Fprintf(w, "  %s written to %s\n", human.Plural(n, "signed checkpoint"), checkpointDir)
		}
	})
}

// pointsOf returns the backups in a store. A store without backups is an error.
func pointsOf(ctx context.Context, store backup.Store) ([]backup.Point, error) {
	points, err := backup.Points(ctx, store)
	return points, pointsError(store, err)
}

// pointsError returns the error for the user if the backups of a store cannot be listed or read.
func pointsError(store backup.Store, err error) error {
	switch denied := accessError(err); {
	case err == nil || errors.Is(err, context.Canceled):
		return err
	case denied != nil:
		return denied
	case errors.As(err, new(*backup.DamagedPoint)):
		return exit.Errorf(client.CodeViolation, "%v", err)
	case errors.Is(err, backup.ErrNone):
		return exit.Usagef("%v", err).Hint("to create one, run: raftbank backup %s", cmdline.Word(store.String()))
	}
	return exit.Errorf(client.CodeInternal, "%v", err)
}

// earlierBackupHint returns the advice for a backup that cannot be used.
func earlierBackupHint(dir string) string {
	return fmt.Sprintf("try an earlier backup with --point; to list the backups, run: raftbank backup list %s", cmdline.Word(dir))
}

// restoreProgress returns a callback that shows the percentage done, at most once a second.
func restoreProgress(a *app.App, doing string) restore.Progress {
	var mu sync.Mutex
	var last time.Time // guarded by mu
	return func(done, of uint64) {
		mu.Lock()
		defer mu.Unlock()
		if now := a.Now(); now.Sub(last) > time.Second {
			last = now
			a.Progress(fmt.Sprintf("%s: %d%%", doing, 100*done/max(of, 1)))
		}
	}
}
