package runcmd_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// mustType runs a command line that must succeed, and returns its stdout.
func mustType(t *testing.T, line string) string {
	t.Helper()
	return clitest.MustRun(t, nil, strings.Fields(line)...)
}

// enterBank changes to a new directory. It has three.toml, the configuration of the default bank,
// and in the default data directory the data of the given servers.
func enterBank(t *testing.T, servers string) {
	t.Helper()
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("three.toml", []byte(config.Format(shard.DefaultTopology())), 0o600))
	for server := range strings.FieldsSeq(servers) {
		require.NoError(t, os.MkdirAll(filepath.Join(deploy.DefaultDataDir, server, "search"), 0o700))
	}
}

func TestConfigChoosesItsClusters(t *testing.T) {
	for _, c := range []struct {
		name, flags, data string
		clusters          int
		empty             bool
	}{
		{name: "the default bank", clusters: 3},
		{name: "numbered accounts", flags: "--clusters 2", clusters: 2},
		{name: "a new empty bank", flags: "--empty", clusters: 1, empty: true},
		{name: "three on request", flags: "--empty --clusters 3", clusters: 3, empty: true},
		{name: "a configuration", flags: "--empty --config three.toml", clusters: 3, empty: true},
		{name: "a configuration that agrees", flags: "--empty --clusters 3 --config three.toml", clusters: 3, empty: true},
		{name: "data of three clusters", flags: "--empty", data: "1 2 3 4 5 6 7 8 9", clusters: 3, empty: true},
		{name: "one machine's data of three clusters", flags: "--empty", data: "1 4 7", clusters: 3, empty: true},
		{name: "data of one cluster", flags: "--empty", data: "1 2 3", clusters: 1, empty: true},
		{name: "data of a split cluster", flags: "--empty", data: "1 2 3 4 5 6", clusters: 1, empty: true},
		{name: "the flag decides over data", flags: "--empty --clusters 1", data: "1 4 7", clusters: 1, empty: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			enterBank(t, c.data)
			bank, _, err := config.Parse([]byte(mustType(t, "config "+c.flags)), "stdout")
			require.NoError(t, err)
			require.Len(t, bank.Clusters, c.clusters)
			require.Equal(t, c.empty, bank.Empty())
			require.Equal(t, 9001, deploy.FirstPortOf(bank))
		})
	}
}

func TestInitChoosesItsClusters(t *testing.T) {
	const local, machines = deploy.DefaultDataDir, "raftbank-machines"
	for _, c := range []struct {
		name, flags, data, dir string
		clusters, servers      int
	}{
		{name: "this machine", dir: local, clusters: 1, servers: 3},
		{name: "more on this machine", flags: "--clusters 2", dir: local, clusters: 2, servers: 6},
		{name: "a configuration", flags: "--config three.toml", dir: local, clusters: 3, servers: 9},
		{name: "three hosts", flags: "--hosts a,b,c", dir: machines, clusters: 1, servers: 3},
		{name: "five hosts", flags: "--hosts a,b,c,d,e", dir: machines, clusters: 1, servers: 5},
		{name: "more on hosts", flags: "--hosts a,b,c --clusters 3", dir: machines, clusters: 3, servers: 9},
		{name: "a configuration on hosts", flags: "--hosts a,b,c --config three.toml", dir: machines, clusters: 3, servers: 9},
		{name: "hosts beside another bank's data", flags: "--hosts a,b,c", data: "1 4 7", dir: machines, clusters: 1, servers: 3},
	} {
		t.Run(c.name, func(t *testing.T) {
			enterBank(t, c.data)
			mustType(t, "init --empty "+c.flags)
			bank, _, err := config.Load(deploy.OwnConfig(c.dir))
			require.NoError(t, err)
			require.True(t, bank.Empty())
			require.Len(t, bank.Clusters, c.clusters)
			require.Len(t, bank.Servers(), c.servers)
		})
	}
}

func TestInitAndConfigRefuseOtherClusters(t *testing.T) {
	for _, c := range []struct{ name, line, data, want string }{
		{name: "none", line: "config --clusters 0", want: "between 1 and 16, got 0"},
		{name: "too many", line: "init --empty --clusters 17", want: "between 1 and 16, got 17"},
		{name: "config against a file", line: "config --empty --clusters 1 --config three.toml", want: "three.toml, which has 3 clusters"},
		{name: "init against a file", line: "init --empty --clusters 1 --config three.toml", want: "three.toml, which has 3 clusters"},
		{name: "data of a later cluster", line: "init --empty", data: "4", want: "applies only to a new bank"},
		{name: "a lost key", line: "init --empty --clusters 1 --lost-key", want: "cannot be used with --lost-key"},
		{name: "six hosts", line: "init --empty --hosts a,b,c,d,e,f", want: "config --empty --clusters 2"},
	} {
		t.Run(c.name, func(t *testing.T) {
			enterBank(t, c.data)
			code, out, errs := clitest.Run(nil, "", nil, strings.Fields(c.line)...)
			require.Equal(t, exit.Usage, code)
			require.Contains(t, errs, c.want)
			require.Empty(t, out)
			require.NoFileExists(t, deploy.OwnConfig(deploy.DefaultDataDir))
		})
	}
}

func TestAdviceForNineHostsGivesThreeClusters(t *testing.T) {
	enterBank(t, "")
	hosts := strings.Split("a,b,c,d,e,f,g,h,i", ",")
	code, _, errs := clitest.Run(nil, "", nil, "init", "--empty", "--hosts", strings.Join(hosts, ","))
	require.Equal(t, exit.Usage, code)
	advice := regexp.MustCompile(`raftbank (config .*) > (\S+)\n(?s:.*)raftbank (init .*)`).FindStringSubmatch(errs)
	require.NotNil(t, advice, errs)

	// Print the configuration, name the machines in it, and run init.
	text := mustType(t, advice[1])
	for _, host := range hosts {
		text = strings.Replace(text, "127.0.0.1", host, 1)
	}
	require.NoError(t, os.WriteFile(advice[2], []byte(text), 0o600))
	code, _, errs = clitest.Run(nil, "", nil, strings.Fields(advice[3])...)
	require.Equal(t, exit.OK, code, errs)

	// These clusters share no machines, so init does not recommend a single one.
	require.Empty(t, errs)

	bank, _, err := config.Load(deploy.OwnConfig("raftbank-machines"))
	require.NoError(t, err)
	require.True(t, bank.Empty())
	require.Len(t, bank.Clusters, 3)
	require.Len(t, deploy.Machines(bank), 9)
}
