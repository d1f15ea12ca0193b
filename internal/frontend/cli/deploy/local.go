package deploy

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"raftbank/internal/core/shard"
)

// FirstPortOf returns the port of server 1 if every server N is on loopback, N-1 ports above it, as
// in the default bank. Otherwise it returns 0.
func FirstPortOf(t *shard.Topology) int {
	_, port, _ := net.SplitHostPort(t.Servers()[0].Addr)
	first, _ := strconv.Atoi(port) // a configuration has valid ports
	if slices.ContainsFunc(t.Servers(), func(s shard.Server) bool { return s.Addr != LocalAddr(first+int(s.ID)-1) }) {
		return 0
	}
	return first
}

// DefaultDataDir is where servers keep their directories.
const DefaultDataDir = "raftbank-data"

// LocalAddr returns the loopback address with a port.
func LocalAddr(port int) string { return net.JoinHostPort("127.0.0.1", fmt.Sprint(port)) }

// StartLockName is the file in the data directory that a running start keeps locked.
const StartLockName = "start.lock"

// OwnConfig is the configuration file in a bank's data directory. restore, demo and grow write it.
func OwnConfig(dataDir string) string { return filepath.Join(dataDir, "bank.toml") }

// Exists reports whether a file or directory can be found at path.
func Exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// LocalBank returns the default configuration with another number of clusters.
func LocalBank(clusters int) *shard.Topology {
	t := shard.DefaultTopology()
	t.Clusters = shard.NewClusters(clusters)
	t.Place("127.0.0.1", "127.0.0.1", "127.0.0.1")
	return t
}
