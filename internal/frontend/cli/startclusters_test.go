package cli

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/config"
)

// configuredStart returns what start would run, and saves the configuration as start does.
func configuredStart(dataDir, configPath string, clusters *int) (*shard.Topology, error) {
	a := NewApp(nil, io.Discard, io.Discard)
	a.ConfigPath = configPath
	s := startArgs{DataDir: dataDir, Port: clientPort, LogLevel: "warn", Clusters: clusters}
	err := a.configureStart(&s)
	if err == nil && s.unsaved {
		err = a.saveClusters(dataDir)
	}
	return a.Topology, err
}

func TestStartClusters(t *testing.T) {
	one, grown, existing := t.TempDir(), t.TempDir(), t.TempDir()
	split := shard.Split{Parent: 1, Child: 2, Servers: localBank(2).Clusters[1].Servers}
	if err := os.WriteFile(ownConfig(grown), []byte(config.Format(localBank(1))+config.FormatSplit(split)), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(filepath.Join(existing, "7", "search"), 0o700); err != nil {
		t.Fatal(err)
	}
	for i, c := range []struct {
		dataDir, config string
		clusters        *int
		servers         int
		failure         string
	}{
		{dataDir: one, clusters: new(0), failure: "--clusters must be between 1 and 16, got 0"},
		{dataDir: one, clusters: new(17), failure: "--clusters must be between 1 and 16, got 17"},
		{dataDir: one, servers: 9},
		{dataDir: one, clusters: new(1), servers: 3},
		{dataDir: one, clusters: new(1), servers: 3},
		{dataDir: one, servers: 3},
		{dataDir: one, clusters: new(3), failure: "contradicts the bank in " + one + ", which has 1 cluster"},
		{dataDir: grown, clusters: new(1), servers: 6},
		{dataDir: grown, clusters: new(2), servers: 6},
		{dataDir: existing, clusters: new(3), servers: 9},
		{dataDir: existing, clusters: new(1), failure: "applies only to a new bank"},
		{dataDir: t.TempDir(), config: ownConfig(one), clusters: new(1), servers: 3},
		{dataDir: t.TempDir(), config: ownConfig(one), clusters: new(2), failure: "contradicts the configuration"},
	} {
		got, err := configuredStart(c.dataDir, c.config, c.clusters)
		if c.failure != "" {
			if err == nil || !strings.Contains(err.Error(), c.failure) {
				t.Errorf("case %d: %v, want %q", i, err, c.failure)
			}
		} else if err != nil || len(got.Servers()) != c.servers {
			t.Errorf("case %d: %+v, %v, want %d servers", i, got, err, c.servers)
		}
	}
}

func TestCommandsFindOnlyALocalBank(t *testing.T) {
	remote := localBank(1)
	remote.Place("a.example", "b.example", "c.example")
	for bank, want := range map[*shard.Topology]bool{localBank(1): true, localBank(4): true, localBank(3): false, remote: false} {
		dir := t.TempDir()
		if err := os.WriteFile(ownConfig(dir), []byte(config.Format(bank)), 0o600); err != nil {
			t.Fatal(err)
		}
		a := NewApp(nil, io.Discard, io.Discard)
		if a.findLocalBank(dir); (a.ConfigPath != "") != want {
			t.Errorf("servers %v: the configuration is %q, want it found: %v", bank.Servers(), a.ConfigPath, want)
		}
	}
}
