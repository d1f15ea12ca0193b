package runcmd

import (
	"fmt"
	"path/filepath"
	"strings"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/legacy"
	"raftbank/internal/storage/restore"
	"raftbank/internal/support/platform"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/human"
	"raftbank/internal/text/iso4217"
)

const (
	// emptyUsage describes --empty.
	emptyUsage = "create a new bank for real money, without numbered accounts and play money"
	// clustersDefault ends the description of --clusters.
	clustersDefault = "(default: as in the configuration; without one, 1 with --empty and otherwise 3)"
)

// makeEmpty applies --empty of start, init and config to the loaded configuration. The bank gets
// one cluster, unless --clusters, a configuration file or the data in dataDir calls for more.
//
// Only data of the default bank's last cluster counts. A script that prints its configuration at
// every start must also get the same one once its single cluster has data, or has been split.
func makeEmpty(a *app.App, dataDir string, clustersGiven bool) {
	last := a.Topology.Clusters[len(a.Topology.Clusters)-1]
	if !clustersGiven && a.ConfigPath == "" && !anyHasData(last.Servers, dataDir) {
		a.Topology = deploy.LocalBank(1)
	}
	a.Topology.MakeEmpty()
}

// setLocalClusters applies --clusters of config, and of init without --hosts. A configuration file
// must agree with it, because only the default bank has addresses for any number of servers.
func setLocalClusters(a *app.App, clusters int) error {
	if a.ConfigPath == "" {
		if err := checkLocalClusters(clusters); err != nil {
			return err
		}
		a.Topology = deploy.LocalBank(clusters)
	}
	if !matchesClusters(a.Topology, clusters) {
		has := human.Plural(len(a.Topology.Clusters), "cluster")
		return exit.Usagef("--clusters %d contradicts the configuration %s, which has %s", clusters, a.ConfigPath, has).
			Hint("omit --clusters, or run this command in another directory, without --config and %s", app.EnvName("config"))
	}
	return nil
}

// checkNewBank refuses a configuration that a new bank must not be created with. It is not applied
// to existing banks, which keep the currency that they were created with.
func checkNewBank(a *app.App) error {
	code := a.Topology.Currency.String()
	_, stated := shard.DigitsByCode(a.Topology.Decimals)[code]
	_, wholeUnits := shard.DigitsByCode(a.Topology.AllDecimals())[code] // for the sake of existing banks
	digits, standard := iso4217.Digits(code)
	switch {
	case code == "" || stated:
		return nil
	case !standard:
		return exit.Usagef("%s: unknown currency %q; the currency cannot be changed after the bank is created", a.ConfigPath, code).
			Hint("use an ISO 4217 code such as EUR, or define your own currency with a line such as %s = 2 under [decimals]", code)
	case wholeUnits || iso4217.Guessed(code):
		return exit.Usagef("%s: a new bank in %s must state its decimal places, which cannot be changed later", a.ConfigPath, code).
			Hint("for a new bank, add a line such as %s = %d under [decimals]", code, digits)
	}
	return nil
}

// isEmptyDir reports whether a directory is missing or has no contents.
func isEmptyDir(path string) bool {
	entries, _ := platform.Contents(path)
	return len(entries) == 0
}

// refuseOldData returns an error if a server's data directory must be migrated first, or belongs to
// an unfinished restore or to a bank that has moved. It runs before the server opens anything, so
// the directory stays as it is.
func refuseOldData(a *app.App, dataDir string) error {
	bank := filepath.Dir(filepath.Clean(dataDir))
	if unfinished := restore.Unfinished(bank); unfinished != "" { // a server would found a new bank here
		return exit.Usagef("a restore or migration into %s has not finished", bank).
			Hint("if it is no longer running, delete its unfinished output, %s, and run it again", unfinished)
	}
	if datadir.IsMoved(datadir.Disk(), dataDir) {
		return exit.Usagef("the bank in data directory %s has moved: it would pay out the same money as the bank that was restored from it", dataDir).
			Hint("use the new bank. To go back before it has taken a payment, stop it, and delete the file %s in each old data directory", datadir.MovedName)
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
