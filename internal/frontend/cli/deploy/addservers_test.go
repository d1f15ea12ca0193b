package deploy

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
)

// smallBank has C1 and C2 on machine a, and C3, which was split from C1, on machine z.
func smallBank(t *testing.T) *shard.Topology {
	bank := &shard.Topology{Clusters: shard.NewClusters(2)}
	bank.Place("a")
	bank, err := bank.Grow(bank.NextSplit(1, "z"))
	if err != nil {
		t.Fatal(err)
	}
	return bank
}

func TestAdditionIsSavedAndCanBeRepeated(t *testing.T) {
	bank, path := smallBank(t), filepath.Join(t.TempDir(), "bank.toml")
	require.NoError(t, os.WriteFile(path, []byte(config.Format(bank.Founding())), 0o600))
	var commands []string
	for _, r := range []AddRequest{{Size: 3, Hosts: []string{"b", "c"}}, {Size: 5, Hosts: []string{"d", "e"}}} {
		// The saved file has the planned bank.
		a, err := r.Plan(bank)
		require.NoError(t, err)
		require.NoError(t, a.Save(path, bank))
		bank, _, err = config.Load(path)
		require.NoError(t, err)
		require.Equal(t, a.Bank, bank)

		// A repeated request names the same servers, and none is missing.
		again, err := r.Plan(bank)
		require.NoError(t, err)
		require.Empty(t, again.Missing)
		require.Equal(t, a.Servers, again.Servers)
		commands = a.Commands("bank.toml", "bank.key")
	}

	// The commands start the new servers and restart the old ones.
	for _, want := range []string{"ssh root@d systemctl enable --now raftbank@8 raftbank@10",
		"ssh root@b systemctl stop raftbank@4 raftbank@6", "ssh root@z systemctl start raftbank@3"} {
		require.Contains(t, commands, want)
	}

	// The grown configuration survives formatting and parsing.
	parsed, _, err := config.Parse([]byte(config.Format(bank)), "backup")
	require.NoError(t, err)
	require.Equal(t, bank, parsed)
}

func TestAdditionsThatAreRefused(t *testing.T) {
	for want, r := range map[string]AddRequest{
		"must be 3 or 5":     {Size: 2, Hosts: []string{"b"}},
		"needs 4 more":       {Size: 5, Hosts: []string{"b", "c"}},
		"already runs":       {Size: 3, Hosts: []string{"a", "b"}},
		"listed twice":       {Size: 3, Hosts: []string{"b", "b"}},
		"cannot reach":       {Size: 3, Hosts: []string{"b", "localhost"}},
		"the same address":   {Size: 3, Hosts: []string{"b:1", "c:1"}},
		"created by a split": {Size: 3, Cluster: 3},
		"does not exist":     {Size: 3, Cluster: 4},
	} {
		if _, err := r.Plan(smallBank(t)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", r, err, want)
		}
	}
}
