package cli

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
)

// TestInitHosts checks that each machine gets one server of every cluster, and that the new
// configuration keeps the settings of the given one.
func TestInitHosts(t *testing.T) {
	dir := t.TempDir()
	out, given := filepath.Join(dir, "new", "bank"), filepath.Join(dir, "given.toml")
	require.NoError(t, os.WriteFile(given, []byte("opening_balance = 7\ncurrency = \"EUR\"\n[storage]\nmax_log_mib = 9\n"), 0o600))

	// init prints the commands that set up each machine.
	args := []string{"init", "--hosts", "A.example,[FD00:0::1],10.0.0.3", "--clusters", "2", "--config", given, "--out", out}
	code, text, errs := runFake(nil, "", nil, args...)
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
	code, text, errs = runFake(nil, "", nil, "init", "--config", filepath.Join(out, "bank.toml"), "--out", out+"-again", "-o", "json")
	require.Equal(t, exit.OK, code, errs)
	require.Contains(t, text, `{"host":"fd00::1","servers":[2,5]}`)

	// A second init in the same directory is refused, and keeps the key.
	code, _, errs = runFake(nil, "", nil, args...)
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
		"--clusters=3":                    "--clusters needs --hosts",
		"":                                "--out applies only to a bank on several machines",
		"--hosts=a,b,c --config=no.toml ": "no.toml",
	} {
		code, _, errs := runFake(nil, "", nil, append([]string{"init", "--out", out}, strings.Fields(flags)...)...)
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
	file := newFile(t, "bank.toml", config.Format(shard.DefaultTopology()))
	dir := filepath.Dir(file)
	t.Chdir(t.TempDir())
	for _, want := range []string{"--rights accounts,operate >", "--rights accounts,operate --key-file " + filepath.Join("raftbank-data", "bank.key")} {
		if code, out, errs := runFake(nil, "", nil, "init", "--config", file); code != exit.OK || !strings.Contains(out, want) {
			t.Errorf("exit %d, want %q: %s%s", code, want, out, errs)
		}
		if err := os.Rename(filepath.Join("raftbank-data", "bank.key"), filepath.Join(dir, "bank.key")); err != nil {
			t.Fatal(err)
		}
	}
}

// onMachines is a bank with one server of every cluster on each of three machines.
func onMachines(t *testing.T) *memBank {
	return newMemBank(t, onHosts("a.example", "b.example", "c.example"))
}

// TestMachineMayStopOnlyIfMajoritiesRemain checks that only healthy, caught-up voters count towards
// a majority.
func TestMachineMayStopOnlyIfMajoritiesRemain(t *testing.T) {
	const now = "Any one machine may be stopped now: "
	// fallBehind lets servers 1 and 3 apply entries that server 2 lacks.
	fallBehind := func(of func(int) *client.ServerStatus, entries uint64) {
		for _, server := range []int{1, 3} {
			of(server).Commit += entries
			of(server).Applied += entries
		}
	}
	for _, c := range []struct {
		want   string
		change func(of func(server int) *client.ServerStatus)
	}{
		{"yes", func(func(int) *client.ServerStatus) {}},
		{"yes", func(of func(int) *client.ServerStatus) { fallBehind(of, 904) }},
		{"no, disk space is nearly used up on servers 1 and 5", func(of func(int) *client.ServerStatus) { of(1).DiskNearlyFull, of(5).DiskNearlyFull = true, true }},
		{"no, it needs server 3", func(of func(int) *client.ServerStatus) { of(3).Note = "is far behind and is fetching a checkpoint" }},
		{"no, it needs server 1", func(of func(int) *client.ServerStatus) { of(1).Note = "an older server's disk is nearly full" }},
		{"no, it needs server 3", func(of func(int) *client.ServerStatus) { of(3).Up = false }},
		{"no, it needs servers 3 and 6", func(of func(int) *client.ServerStatus) { of(3).Up, of(6).Role = false, "learner" }},
		{"no, it needs server 2", func(of func(int) *client.ServerStatus) { fallBehind(of, 1104) }},
		{"no, it needs server 4", func(of func(int) *client.ServerStatus) { of(5).Role, of(5).Term = "leader", 3 }}, // 4 led before
		{"no, it needs server 8", func(of func(int) *client.ServerStatus) { of(8).Leader = nil }},
		{"no, C1 and C3 have no leader and it needs server 5", func(of func(int) *client.ServerStatus) {
			of(1).Role = "candidate"
			of(5).Up = false
			of(7).Role = "candidate"
		}},
		{"no, this client cannot reach the leader of C1", func(of func(int) *client.ServerStatus) { of(1).Up = false }},
		{"no, C3 has no leader", func(of func(int) *client.ServerStatus) { of(7).Role = "candidate" }},
		{"no, C1 has none to spare", func(of func(int) *client.ServerStatus) { of(2).Addr = "a.example:9002" }},
	} {
		v, err := onMachines(t).Status(context.Background())
		if err != nil {
			t.Fatal(err)
		}
		c.change(func(server int) *client.ServerStatus { return &v.Shards[(server-1)/3].Servers[(server-1)%3] })
		if got := spareText(v); got != now+c.want {
			t.Errorf("%s, want %s", got, c.want)
		}
	}
}

// recovering is a bank whose server 3 is back by the third status query.
type recovering struct {
	*memBank
	looks int
}

func (b *recovering) Status(ctx context.Context) (client.Status, error) {
	b.looks++
	v, err := b.memBank.Status(ctx)
	v.Shards[0].Servers[2].Up = b.looks > 2
	return v, err
}

// TestStatusWaits checks the three ways in which status --wait ends: a machine may be stopped
// again, the bank has no redundancy to wait for, or the timeout expires.
func TestStatusWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		alone := newMemBank(t, onHosts("a.example"))
		for want, b := range map[string]backend{"may be stopped now: yes": &recovering{memBank: onMachines(t)}, "may be stopped now": alone} {
			if code, out, errs := runFake(b, "", nil, "status", "--wait", "-o", "table"); code != exit.OK || !strings.Contains(out, want) {
				t.Errorf("exit %d, want %q: %s%s", code, want, out, errs)
			}
		}
		code, _, errs := runFake(newMemBank(t, minority), "", nil, "status", "--wait=300ms")
		if code != exit.Unavailable || !strings.Contains(errs, "waited for 300ms. Any one server may be stopped now: no, C1 has no leader") {
			t.Errorf("timeout: exit %d; want unavailable after 300ms, because C1 has no leader: %s", code, errs)
		}
	})
}

// paused is a bank in whose first clusters all servers answer, but do not serve.
type paused struct {
	*memBank
	clusters int
}

func (b paused) Status(ctx context.Context) (client.Status, error) {
	v, err := b.memBank.Status(ctx)
	v.Error = &client.Error{Code: client.CodeUnavailable, Message: "no server of C1 answers"}
	for i := range b.clusters {
		c := &v.Shards[i]
		c.Leader = nil
		for j, s := range c.Servers {
			c.Servers[j] = client.ServerStatus{Server: s.Server, Addr: s.Addr, Cause: client.CauseNotServing, Detail: "has paused"}
		}
	}
	return v, err
}

func TestStatusFailsIfNoServerServesAndStillGivesItsVerdict(t *testing.T) {
	for clusters, want := range map[int]int{1: exit.OK, 3: exit.Unavailable} {
		for _, format := range []string{"table", "plain"} {
			code, out, errs := runFake(paused{onMachines(t), clusters}, "", nil, "status", "-o", format)
			if code != want || !strings.Contains(out+errs, "may be stopped now: no, C1") {
				t.Errorf("%d paused clusters: exit %d, want %d: %s%s", clusters, code, want, out, errs)
			}
		}
	}
}
