package backupcmd

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/proof"
	"raftbank/internal/storage/restore"
	"raftbank/internal/text/human"
)

func newVerifyCmd(a *app.App) *cobra.Command {
	var where storeFlags
	var auditor auditorFlags
	var point string
	cmd := a.NewCommand("verify DIR", "Check that a backup is complete and consistent",
		"Recomputes every balance from the rows of the backup, and compares the totals with those of the audit "+
			"that was recorded with it. No running bank is needed. Temporary files in TMPDIR take about 50 bytes per payment.\n\n"+
			"With --checkpoints, it also proves that no row covered by those signed checkpoints has changed since, and "+
			"shows how many rows they do not cover.\n\n"+
			"Exit code 7 means that the backup is damaged, that a file is missing, or that it does not match a checkpoint.",
		where.with(a, func(ctx context.Context, store backup.Store) error {
			checkpoints, err := auditor.read(ctx)
			if err != nil {
				return err
			}
			return verifyBackup(ctx, a, store, point, checkpoints)
		}))
	cmd.Example = "  raftbank backup verify /backups/bank\n  raftbank backup verify copy --checkpoints received --public-key acme.pub"
	cmd.Annotations = map[string]string{app.NeedsNoConfig: ""}
	pointFlag(cmd, &point)
	auditor.addTo(cmd)
	where.forReading(cmd)
	return cmd
}

// verifyBackup compares a backup with the checkpoints, unless they are nil, and then replays it. In
// that order, a forgery is located even if it also breaks the replay.
func verifyBackup(ctx context.Context, a *app.App, store backup.Store, name string, checkpoints *proof.Checkpoints) error {
	p, err := pointOf(ctx, store, name)
	if err != nil {
		return err
	}
	v, began := report.Verified{Point: p.Name(), Rows: p.Rows()}, a.Now()
	if checkpoints != nil {
		v.History, err = checkpoints.Verify(ctx, store, p, restoreProgress(a, "comparing with the checkpoints"))
		if err = verifyError(store, p, err); err == nil {
			err = historyError(p, v.History)
		}
	}
	if err == nil {
		var warnings restore.Warnings
		warnings, err = restore.Inspect(ctx, store, p, restoreProgress(a, "verifying"))
		v.WarningCount = warnings.Count
		for _, w := range warnings.List {
			v.Warnings = append(v.Warnings, report.Warning{Kind: string(w.Kind), ID: w.ID, Message: w.Message})
		}
		if err = verifyError(store, p, err); err != nil {
			v.History = nil // signed rows that break the ledger's rules must not appear as proven
		}
	}
	a.Progress("")
	v.OK, v.ElapsedMs = err == nil, a.Now().Sub(began).Milliseconds()
	return a.Answer(&v, &v.Error, err, func(w io.Writer) {
		switch {
		case err != nil:
		case a.Format == output.Table:
			a.Style().Spread(w, fmt.Sprintf("  %s: %s verified, totals match the audit", v.Point, human.Plural(int(v.Rows), "row")), "OK")
		case v.History == nil:
			a.Grid(w, "point #rows #elapsed_ms", "", [][]string{{v.Point, fmt.Sprint(v.Rows), fmt.Sprint(v.ElapsedMs)}})
		}
		if v.History != nil {
			printHistory(a, w, v.History)
		}
		for _, warning := range v.Warnings {
			a.Notef("warning: %s", warning.Message)
		}
		if more := v.WarningCount - len(v.Warnings); more > 0 {
			a.Notef("warning: %s not listed", human.Plural(more, "more warning"))
		}
	})
}

// verifyError returns the error for the user if a step of the verification has failed.
func verifyError(store backup.Store, p *backup.Point, err error) error {
	switch denied := accessError(err); {
	case err == nil || errors.Is(err, context.Canceled):
		return err
	case denied != nil:
		return denied
	case errors.Is(err, restore.ErrTemporaryFiles): // this does not mean that the backup is damaged
		return exit.Errorf(client.CodeInternal, "%v", err)
	case errors.Is(err, proof.ErrNoCheckpoints):
		return exit.Usagef("--checkpoints: %v", err).Hint("ask the operator for the checkpoints of all clusters")
	}
	return exit.Errorf(client.CodeViolation, "backup %s failed verification: %v", p.Name(), err).Hint("%s", earlierBackupHint(store.String()))
}
