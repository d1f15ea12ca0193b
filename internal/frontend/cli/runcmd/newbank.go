package runcmd

import (
	"fmt"
	"path/filepath"
	"strings"

	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/storage/legacy"
	"raftbank/internal/storage/restore"
	"raftbank/internal/support/platform"
	"raftbank/internal/text/cmdline"
)

// checkNewBank refuses a configuration that a new bank must not be created with. It is not applied
// to existing banks, which keep the currency that they were created with.
func checkNewBank(a *app.App) error {
	code := a.Topology.Currency.String()
	if code == "" || a.IsConfiguredCurrency(code) {
		return nil
	}
	return exit.Usagef("%s: unknown currency %q; the currency cannot be changed after the bank is created", a.ConfigPath, code).
		Hint("use an ISO 4217 code such as EUR, or define your own currency with a line such as %s = 2 under [decimals]", code)
}

// isEmptyDir reports whether a directory is missing or has no contents.
func isEmptyDir(path string) bool {
	entries, _ := platform.Contents(path)
	return len(entries) == 0
}

// refuseOldData returns an error if a server's data directory must be migrated first, or belongs to an
// unfinished restore. It runs before the server opens anything, so the directory stays as it is.
func refuseOldData(a *app.App, dataDir string) error {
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
