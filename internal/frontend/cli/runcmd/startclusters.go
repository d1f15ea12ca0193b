package runcmd

import (
	"path/filepath"
	"slices"

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/text/human"
)

// maxLocalClusters bounds --clusters for a bank on one machine, so that a typing error does not
// start thousands of processes.
const maxLocalClusters = 16

// checkLocalClusters checks the value of --clusters for a bank on one machine.
func checkLocalClusters(clusters int) error {
	if clusters < 1 || clusters > maxLocalClusters {
		return exit.Usagef("--clusters must be between 1 and %d, got %d", maxLocalClusters, clusters)
	}
	return nil
}

// chooseClusters applies --clusters to the loaded configuration. It reports whether the
// configuration has changed, and so must be saved with saveClusters.
func chooseClusters(a *app.App, clusters int, dataDir string) (changed bool, err error) {
	if err := checkLocalClusters(clusters); err != nil {
		return false, err
	}
	if matchesClusters(a.Topology, clusters) {
		return false, nil
	}
	const existing = "omit --clusters to start this bank, or create another with --data-dir DIR. To add a cluster, use: raftbank grow"
	switch has := human.Plural(len(a.Topology.Clusters), "cluster"); {
	case a.ConfigPath == deploy.OwnConfig(dataDir):
		return false, exit.Usagef("--clusters %d contradicts the bank in %s, which has %s", clusters, dataDir, has).Hint(existing)
	case a.ConfigPath != "":
		return false, exit.Usagef("--clusters %d contradicts the configuration %s, which has %s", clusters, a.ConfigPath, has).
			Hint("omit --clusters, or omit --config and unset %s", app.EnvName("config"))
	case hasData(a.Topology, dataDir):
		return false, exit.Usagef("--clusters %d applies only to a new bank, but %s already contains one", clusters, dataDir).Hint(existing)
	}
	a.Topology = deploy.LocalBank(clusters)
	return true, nil
}

// matchesClusters reports whether --clusters agrees with a bank. The command line that created a
// bank stays valid after the bank has grown.
func matchesClusters(t *shard.Topology, clusters int) bool {
	return clusters == len(t.Clusters) || clusters == len(t.Founding().Clusters)
}

// chooseEmpty applies an --empty that differs from the loaded configuration, which must then be saved
// with saveClusters.
func chooseEmpty(a *app.App, dataDir string, clustersGiven bool) error {
	flag, has := "--empty", "has the accounts "+a.Topology.Accounts()
	if a.Topology.Empty() {
		flag, has = "--empty=false", "has no numbered accounts"
	}
	const existing = "omit --empty to start this bank, or create another with --data-dir DIR"
	switch {
	case a.ConfigPath == deploy.OwnConfig(dataDir):
		return exit.Usagef("%s contradicts the bank in %s, which %s", flag, dataDir, has).Hint(existing)
	case a.ConfigPath != "":
		return exit.Usagef("%s contradicts the configuration %s, which %s", flag, a.ConfigPath, has).
			Hint("omit --empty, or omit --config and unset %s. \"raftbank config --empty\" prints a configuration for a new empty bank", app.EnvName("config"))
	case hasData(a.Topology, dataDir):
		return exit.Usagef("--empty applies only to a new bank, but %s already contains one", dataDir).Hint(existing)
	}
	makeEmpty(a, dataDir, clustersGiven)
	return nil
}

// hasData reports whether a server of the bank has files in the data directory.
func hasData(t *shard.Topology, dataDir string) bool {
	return anyHasData(t.Servers(), dataDir)
}

// anyHasData reports whether one of the servers has files in the data directory.
func anyHasData(servers []shard.Server, dataDir string) bool {
	return slices.ContainsFunc(servers, func(s shard.Server) bool { return !isEmptyDir(filepath.Join(dataDir, s.ID.String())) })
}

// saveClusters writes the configuration to the data directory, for the servers and the next start.
func saveClusters(a *app.App, dataDir string) error {
	a.ConfigPath = deploy.OwnConfig(dataDir)
	text := config.Format(a.Topology)
	if a.Storage != (config.Storage{}) {
		text += config.FormatStorage(a.Storage)
	}
	if err := datadir.WriteAtomic(datadir.Disk(), a.ConfigPath, []byte(text)); err != nil {
		return exit.Usagef("cannot write the configuration: %v", err).Hint("choose a writable directory with --data-dir DIR")
	}
	return nil
}
