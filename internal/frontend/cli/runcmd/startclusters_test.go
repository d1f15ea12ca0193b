package runcmd

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/clientserver"
)

// configuredStart returns what start would run, and saves the configuration as start does.
func configuredStart(dataDir, configPath string, clusters *int) (*shard.Topology, error) {
	a := app.New(nil, io.Discard, io.Discard)
	a.ConfigPath = configPath
	s := startArgs{DataDir: dataDir, Port: clientserver.DefaultPort, LogLevel: "warn", Clusters: clusters}
	err := configureStart(a, &s)
	if err == nil && s.unsaved {
		err = saveClusters(a, dataDir)
	}
	return a.Topology, err
}

// --clusters sets the size of a new bank. For an existing bank, it must match the original or the
// current number of clusters.
func TestStartClusters(t *testing.T) {
	one, grown, existing := t.TempDir(), t.TempDir(), t.TempDir()
	split := shard.Split{Parent: 1, Child: 2, Servers: deploy.LocalBank(2).Clusters[1].Servers}
	if err := os.WriteFile(deploy.OwnConfig(grown), []byte(config.Format(deploy.LocalBank(1))+config.FormatSplit(split)), 0o600); err != nil {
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
		{dataDir: t.TempDir(), config: deploy.OwnConfig(one), clusters: new(1), servers: 3},
		{dataDir: t.TempDir(), config: deploy.OwnConfig(one), clusters: new(2), failure: "contradicts the configuration"},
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
	remote := deploy.LocalBank(1)
	remote.Place("a.example", "b.example", "c.example")
	for bank, want := range map[*shard.Topology]bool{deploy.LocalBank(1): true, deploy.LocalBank(4): true, deploy.LocalBank(3): false, remote: false} {
		dir := t.TempDir()
		if err := os.WriteFile(deploy.OwnConfig(dir), []byte(config.Format(bank)), 0o600); err != nil {
			t.Fatal(err)
		}
		a := app.New(nil, io.Discard, io.Discard)
		a.FindLocalBank(dir)
		if (a.ConfigPath != "") != want {
			t.Errorf("servers %v: the configuration is %q, want it found: %v", bank.Servers(), a.ConfigPath, want)
		}
	}
}

func TestStartEmpty(t *testing.T) {
	empty, numbered, existing := t.TempDir(), t.TempDir(), t.TempDir()
	if err := os.MkdirAll(filepath.Join(existing, "7", "search"), 0o700); err != nil {
		t.Fatal(err)
	}
	for i, c := range []struct {
		args    startArgs
		config  string
		empty   bool
		failure string
	}{
		{args: startArgs{DataDir: empty, Empty: new(true), Clusters: new(1)}, empty: true},
		{args: startArgs{DataDir: empty, Empty: new(true), Clusters: new(1)}, empty: true},
		{args: startArgs{DataDir: empty}, empty: true},
		{args: startArgs{DataDir: t.TempDir(), Empty: new(true)}, empty: true},
		{args: startArgs{DataDir: empty, Empty: new(false)}, failure: "--empty=false contradicts the bank in " + empty + ", which has no numbered accounts"},
		{args: startArgs{DataDir: numbered, Empty: new(false), Clusters: new(1)}},
		{args: startArgs{DataDir: numbered, Empty: new(true)}, failure: "--empty contradicts the bank in " + numbered + ", which has the accounts 1-1000"},
		{args: startArgs{DataDir: existing, Empty: new(true)}, failure: "applies only to a new bank"},
		{args: startArgs{DataDir: t.TempDir(), Empty: new(true)}, config: deploy.OwnConfig(numbered), failure: "contradicts the configuration"},
		{args: startArgs{DataDir: t.TempDir(), Empty: new(true)}, config: deploy.OwnConfig(empty), empty: true},
	} {
		a, s := app.New(nil, io.Discard, io.Discard), c.args
		a.ConfigPath, s.Port, s.LogLevel = c.config, clientserver.DefaultPort, "warn"
		err := configureStart(a, &s)
		if err == nil && s.unsaved {
			err = saveClusters(a, s.DataDir)
			found := app.New(nil, io.Discard, io.Discard)
			found.FindLocalBank(s.DataDir)
			if found.ConfigPath == "" {
				t.Errorf("case %d: other commands do not find the configuration", i)
			}
		}
		if c.failure != "" {
			if err == nil || !strings.Contains(err.Error(), c.failure) {
				t.Errorf("case %d: %v, want %q", i, err, c.failure)
			}
		} else if err != nil || a.Topology.Empty() != c.empty {
			t.Errorf("case %d: %+v, %v, want empty: %v", i, a.Topology, err, c.empty)
		}
	}
}

// --empty gives one cluster only to a bank that has neither a configuration nor data.
func TestStartEmptyChoosesItsClusters(t *testing.T) {
	three := deploy.LocalBank(3)
	three.MakeEmpty()
	saved := t.TempDir()
	require.NoError(t, os.WriteFile(deploy.OwnConfig(saved), []byte(config.Format(three)), 0o600))
	for _, c := range []struct {
		name, dataDir, config string
		clusters              *int
		want                  int
	}{
		{name: "a new bank", dataDir: t.TempDir(), want: 1},
		{name: "three on request", dataDir: t.TempDir(), clusters: new(3), want: 3},
		{name: "two on request", dataDir: t.TempDir(), clusters: new(2), want: 2},
		{name: "an existing bank", dataDir: saved, want: 3},
		{name: "a given configuration", dataDir: t.TempDir(), config: deploy.OwnConfig(saved), want: 3},
	} {
		t.Run(c.name, func(t *testing.T) {
			a := app.New(nil, io.Discard, io.Discard)
			a.ConfigPath = c.config
			s := startArgs{DataDir: c.dataDir, Port: clientserver.DefaultPort, LogLevel: "warn", Empty: new(true), Clusters: c.clusters}
			require.NoError(t, configureStart(a, &s))
			require.True(t, a.Topology.Empty())
			require.Len(t, a.Topology.Clusters, c.want)
		})
	}
}

// A new bank of one cluster must not be founded beside the data of another cluster.
func TestStartEmptyRefusesDataWithoutAConfiguration(t *testing.T) {
	for _, server := range shard.DefaultTopology().Servers() {
		s := startArgs{DataDir: t.TempDir(), Port: clientserver.DefaultPort, LogLevel: "warn", Empty: new(true)}
		require.NoError(t, os.MkdirAll(filepath.Join(s.DataDir, server.ID.String(), "search"), 0o700))
		err := configureStart(app.New(nil, io.Discard, io.Discard), &s)
		require.ErrorContains(t, err, "applies only to a new bank", "data of server %s", server.ID)
	}
}

func TestInitEmpty(t *testing.T) {
	dir := t.TempDir()
	machines, local := filepath.Join(dir, "machines"), filepath.Join(dir, "local")
	for path, args := range map[string]initArgs{
		machines: {Empty: true, Hosts: []string{"a.example"}, Clusters: 2, Out: machines},
		local:    {Empty: true, DataDir: filepath.Join(local, "1")},
	} {
		a := app.New(nil, io.Discard, io.Discard)
		a.Topology, a.Storage = shard.DefaultTopology(), config.DefaultStorage()
		if err := runInit(a, args); err != nil {
			t.Fatal(err)
		}
		if got, _, err := config.Load(deploy.OwnConfig(path)); err != nil || !got.Empty() {
			t.Errorf("%s: %+v, %v, want an empty bank", path, got, err)
		}
	}
}

func TestANewVolumeForAServerIsNoBank(t *testing.T) {
	dataDir := t.TempDir()
	require.NoError(t, os.MkdirAll(filepath.Join(dataDir, "1", "lost+found"), 0o700))
	require.False(t, hasData(shard.DefaultTopology(), dataDir))
}
