package runcmd_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// init saves a valid label in the configuration. It refuses an invalid label, and any label if it
// writes no configuration.
func TestInitLabel(t *testing.T) {
	out := filepath.Join(t.TempDir(), "bank")
	for _, args := range [][]string{
		{"--label", "a\nb", "--hosts", "a.example", "--out", out},
		{"--label", strings.Repeat("a", 33), "--hosts", "a.example", "--out", out},
		{"--label", "staging", "--key-file", out},
	} {
		code, _, errs := clitest.Run(nil, "", nil, append([]string{"init"}, args...)...)
		require.Equal(t, exit.Usage, code, "%q: %s", args, errs)
		require.Contains(t, errs, "--label", "%q", args)
		require.False(t, deploy.Exists(out), "%q", args)
	}

	// A label keeps its quotes, its backslash and its accent.
	const label = `Zürich "2" \`
	_, _, errs := clitest.Run(nil, "", nil, "init", "--label", label, "--hosts", "a.example", "--out", out)
	topology, _, err := config.Load(filepath.Join(out, "bank.toml"))
	require.NoError(t, err, errs)
	require.Equal(t, label, topology.Label)
}

// A directory that has only lost+found counts as empty. A second init there is refused, and leaves
// the key file in place.
func TestInitOnANewVolume(t *testing.T) {
	volume := t.TempDir()
	if err := os.Mkdir(filepath.Join(volume, "lost+found"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, want := range []int{exit.OK, exit.Usage} {
		if code, _, errs := clitest.Run(nil, "", nil, "init", "--hosts", "a.example", "--out", volume); code != want || !deploy.Exists(filepath.Join(volume, "bank.key")) {
			t.Errorf("exit %d, want %d and a key: %s", code, want, errs)
		}
	}
}

func TestInitSaysWhatItsClustersCost(t *testing.T) {
	for flags, want := range map[string]bool{"": true, "--clusters 3": false, "--clusters 1": false, "-q": false, "-o json": false} {
		args := append([]string{"init", "--hosts", "127.0.0.1", "--out", t.TempDir()}, strings.Fields(flags)...)
		code, out, errs := clitest.Run(nil, "", nil, args...)

		// The note about the clusters appears only on stderr.
		require.Equal(t, exit.OK, code, "init %s: %s", flags, errs)
		require.Equal(t, want, strings.Contains(errs, "3 clusters (the default)"), "init %s", flags)
		require.NotContains(t, out, "slower", "init %s", flags)
	}
}

// TestInitHosts checks that each machine gets one server of every cluster, and that the new
// configuration keeps the settings of the given one.
func TestInitHosts(t *testing.T) {
	dir := t.TempDir()
	out, given := filepath.Join(dir, "new", "bank"), filepath.Join(dir, "given.toml")
	require.NoError(t, os.WriteFile(given, []byte("opening_balance = 7\ncurrency = \"EUR\"\n[storage]\nmax_log_mib = 9\n"), 0o600))

	// init prints the commands that set up each machine.
	args := []string{"init", "--hosts", "A.example,[FD00:0::1],10.0.0.3", "--clusters", "2", "--config", given, "--out", out}
	code, text, errs := clitest.Run(nil, "", nil, args...)
	require.Equal(t, exit.OK, code, errs)
	for _, want := range []string{
		"/bank.* root@a.example:/etc/raftbank/\n", "/bank.* 'root@[fd00::1]:/etc/raftbank/'\n",
		"  ssh root@a.example systemctl enable --now raftbank@1 raftbank@4\n", "  ssh root@fd00::1 systemctl enable --now raftbank@2 raftbank@5\n",
		"ports 9001 to 9006", "--key-file " + out + "/bank.key > admin.token\n",
	} {
		if runtime.GOOS != "windows" {
			require.Contains(t, text, want)
		}
	}

	// The configuration has the given settings, and two clusters on the hosts.
	topology, storage, err := config.Load(filepath.Join(out, "bank.toml"))
	require.NoError(t, err)
	require.Equal(t, uint64(7), topology.OpeningBalance)
	require.Equal(t, "EUR", topology.Currency.String())
	require.Equal(t, int64(9), storage.MaxLogMiB)
	require.Len(t, topology.Clusters, 2)
	c := topology.Clusters[1]
	require.Equal(t, "1001-2000", c.Range.String())
	require.Equal(t, "[fd00::1]:9005", c.Servers[1].Addr)

	// Only the key is private.
	for name, mode := range map[string]fs.FileMode{"bank.key": 0o600, "bank.toml": 0o644, "raftbank@.service": 0o644} {
		info, err := os.Stat(filepath.Join(out, name))
		require.NoError(t, err, name)
		if runtime.GOOS != "windows" {
			require.Equal(t, mode, info.Mode(), name)
		}
	}
	key, err := os.ReadFile(filepath.Join(out, "bank.key"))
	require.NoError(t, err)

	// A configuration with several machines works without --hosts.
	code, text, errs = clitest.Run(nil, "", nil, "init", "--config", filepath.Join(out, "bank.toml"), "--out", out+"-again", "-o", "json")
	require.Equal(t, exit.OK, code, errs)
	require.Contains(t, text, `{"host":"fd00::1","servers":[2,5]}`)

	// A second init in the same directory is refused, and keeps the key.
	code, _, errs = clitest.Run(nil, "", nil, args...)
	require.Equal(t, exit.Usage, code, errs)
	require.Contains(t, errs, "already exists: nothing was created")
	now, err := os.ReadFile(filepath.Join(out, "bank.key"))
	require.NoError(t, err)
	require.Equal(t, key, now)
}

// TestInitRefusesInvalidHosts checks each error message, and that no files are created.
func TestInitRefusesInvalidHosts(t *testing.T) {
	out := filepath.Join(t.TempDir(), "bank")
	for flags, want := range map[string]string{
		"--hosts=a,b":                     "2 machines: give 3 or 5",
		"--hosts=a,b,c,d":                 "4 machines: give 3 or 5",
		"--hosts=a:9001,b,c":              "a:9001 has a port: give only the host, because server N listens on port 9000 + N",
		"--hosts=[::2]:1,b,c":             "[::2]:1 has a port",
		"--hosts=localhost,b,c":           "name every machine as the others reach it",
		"--hosts=0.0.0.0,b,c":             "other machines cannot connect to 0.0.0.0",
		"--hosts=fe80::1%eth0,b,c":        "other machines cannot connect to fe80::1%eth0",
		"--hosts=b,B,c":                   "B is listed twice",
		"--hosts=../a,b,c":                `"../a" is not a valid host name`,
		"--hosts=-oProxyCommand=x,b,c":    "is not a valid host name",
		"--hosts=a,b,c --clusters=2000":   "--clusters 2000: must be between 1 and 1024",
		"--hosts=a,b,c --key-file=k":      "cannot be used with --key-file",
		"--clusters=3":                    "--clusters needs --hosts or --empty",
		"":                                "--out applies only to a bank on several machines",
		"--hosts=a,b,c --config=no.toml ": "no.toml",
	} {
		code, _, errs := clitest.Run(nil, "", nil, append([]string{"init", "--out", out}, strings.Fields(flags)...)...)
		if code != exit.Usage || !strings.Contains(errs, want) {
			t.Errorf("%s: exit %d, %s; want %q", flags, code, errs, want)
		}
	}
	if _, err := os.Stat(out); err == nil {
		t.Error("a refused init created its output directory")
	}
}

// TestInitSuggestsKeyFileIfTheDefaultDiffers puts another bank's key next to the configuration. The
// suggested command must not sign a token with that key.
func TestInitSuggestsKeyFileIfTheDefaultDiffers(t *testing.T) {
	file := clitest.NewFile(t, "bank.toml", config.Format(shard.DefaultTopology()))
	dir := filepath.Dir(file)
	t.Chdir(t.TempDir())
	for _, want := range []string{"--rights accounts,operate >", "--rights accounts,operate --key-file " + filepath.Join("raftbank-data", "bank.key")} {
		if code, out, errs := clitest.Run(nil, "", nil, "init", "--config", file); code != exit.OK || !strings.Contains(out, want) {
			t.Errorf("exit %d, want %q: %s%s", code, want, out, errs)
		}
		if err := os.Rename(filepath.Join("raftbank-data", "bank.key"), filepath.Join(dir, "bank.key")); err != nil {
			t.Fatal(err)
		}
	}
}
