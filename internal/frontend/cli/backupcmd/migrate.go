package backupcmd

import (
	"context"
	"fmt"
	"io"

	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/report"
	"raftbank/internal/storage/legacy"
	"raftbank/internal/storage/restore"
	"raftbank/internal/text/human"
)

// migrate creates a bank from the data directories of raftbank 0.1. If some servers' directories are
// missing, the user confirms with the bank's id.
func migrate(ctx context.Context, a *app.App, paths []string, o restoreArgs) error {
	to, bank := o.To, o.Bank
	if err := a.LoadConfig(); err != nil {
		return err
	}
	noteDefaultAddresses(a, o)
	var rows uint64
	confirm := func(old *legacy.Bank) error {
		for _, c := range a.Topology.Clusters {
			rows += old.RowCount(c.Shard)
		}
		for _, err := range old.Skipped {
			a.Tellf("Skipped %v", err)
		}
		if len(old.Missing) == 0 && bank == "" {
			return nil
		}
		for _, server := range old.Missing {
			a.Tellf("Server %s of bank %s has no usable directory. The rest of its cluster is a majority, which has every acknowledged transfer.", server, old.ID)
		}
		return confirmBank(ctx, a, old.ID, bank, to)
	}
	return makeBank(a, report.Restored{To: to}, newBankNotes{
		source: "the data of raftbank 0.1",
		more: func(w io.Writer) {
			_, _ = fmt.Fprintf(w, "\nThe migration is complete: every balance was recomputed from %s of history.\n"+
				"The old directories are unchanged. Do not start servers on them again: the two banks would diverge.\n"+
				"To keep using your commands as they are, move the old data aside and move %s into its place.\n", human.Plural(int(rows), "row"), to)
		},
	}, func() (restore.Restored, error) {
		return restore.Migrate(ctx, restore.MigrateOptions{
			From: paths, To: to, Topology: a.Topology, Choices: o.Choices, Confirm: confirm, Progress: restoreProgress(a, "migrating"),
		})
	})
}
