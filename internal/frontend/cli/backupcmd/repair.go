package backupcmd

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/checkcmd"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/restore"
	"raftbank/internal/text/human"
)

// NewRepairCmd builds the command repair.
func NewRepairCmd(a *app.App) *cobra.Command {
	var where storeFlags
	var point string
	var skipVerify bool
	cmd := a.NewCommand("repair DIR", "Repair lost history from a backup",
		"Checks the storage of every server, and takes the blocks of history that no replica has intact from a backup. "+
			"Later payments stay, and erased text stays erased. The servers must be running, but may have paused because of the damage. "+
			"DIR may be s3://BUCKET/PREFIX. The token needs the right operate.\n\n"+
			"The backup is verified before it is used, as by \"raftbank backup verify\". If the command is interrupted, run it again.\n\n"+
			"Exit codes: 0 every server was checked and no damage remains, 2 the backup has another bank's id, 4 a server could not "+
			"be checked, 7 damage remains, for example because the backup is too old, redacted or damaged.",
		where.with(a, func(ctx context.Context, store backup.Store) error {
			p, err := pointOf(ctx, store, point)
			if err != nil {
				return err
			}
			o := opsapi.RepairOptions{Time: p.Time, Progress: checkcmd.StorageProgress(a)}
			if !skipVerify {
				o.Verify = func() error {
					_, err := restore.Inspect(ctx, store, p, restoreProgress(a, "verifying the backup"))
					return verifyError(store, p, err)
				}
			}
			return runRepair(ctx, a, store, o)
		}))
	cmd.Example = "  raftbank repair /backups/bank\n  raftbank repair s3://acme-backups/bank --identity backup.key"
	cmd.Flags().BoolVar(&skipVerify, "skip-verify", false, "verify only the checksums of the files that are needed, and not the whole backup")
	pointFlag(cmd, &point)
	where.forReading(cmd)
	return cmd
}

func runRepair(ctx context.Context, a *app.App, store backup.Store, o opsapi.RepairOptions) error {
	c, done, err := a.Open(clienthook.Hook{})
	if err != nil {
		return err
	}
	defer done()
	v, err := c.RepairFrom(ctx, store, o)
	a.Progress("")
	if err != nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	if v.Error != nil {
		err = v.Error
	}
	return a.Answer(&v, &v.Error, err, func(w io.Writer) {
		checkcmd.StorageTable(a, w, v.StorageCheck)
		if a.Format == output.Table {
			_, _ = fmt.Fprintf(w, "  %s taken from backup %s\n", human.Plural(v.Blocks, "block"), v.Point)
		}
	})
}
