package cli

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
	"raftbank/internal/storage/legacy"
	"raftbank/internal/storage/restore"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/human"
)

// refuseOldData returns an error if a server's data directory must be migrated first, or belongs to an
// unfinished restore. It runs before the server opens anything, so the directory stays as it is.
func refuseOldData(a *App, dataDir string) error {
	bank := filepath.Dir(filepath.Clean(dataDir))
	if unfinished := restore.Unfinished(bank); unfinished != "" { // a server would found a new bank here
		return exit.Usagef("a restore or migration into %s has not finished", bank).
			Hint("if it is no longer running, delete its unfinished output, %s, and run it again", unfinished)
	}
	if !legacy.Wrote(dataDir) {
		return nil
	}
	if abs, err := filepath.Abs(bank); err == nil && strings.Trim(filepath.Base(bank), ".") == "" {
		bank = abs
	}
	command := fmt.Sprintf("raftbank restore %s --to %s", cmdline.Word(bank), cmdline.Word(bank+"-migrated"))
	if a.ConfigPath != "" {
		command += " --config " + cmdline.Word(a.ConfigPath)
	}
	return exit.Usagef("data directory %s was written by raftbank 0.1 and must be migrated. It is intact: keep it", dataDir).
		Hint("stop all servers, put their data directories in one place, and run: %s", command)
}

// migrate creates a bank from the data directories of raftbank 0.1. If some servers' directories are
// missing, the user confirms with the bank's id.
func migrate(ctx context.Context, a *App, paths []string, o restoreArgs) error {
	to, bank := o.To, o.Bank
	if err := a.loadConfig(); err != nil {
		return err
	}
	noteDefaultAddresses(a, o)
	var rows uint64
	confirm := func(old *legacy.Bank) error {
		for _, c := range a.Topology.Clusters {
			rows += old.RowCount(c.Shard)
		}
		for _, err := range old.Skipped {
			a.tellf("Skipped %v", err)
		}
		if len(old.Missing) == 0 && bank == "" {
			return nil
		}
		for _, server := range old.Missing {
			a.tellf("Server %s of bank %s has no usable directory. The rest of its cluster is a majority, which has every acknowledged transfer.", server, old.ID)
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
