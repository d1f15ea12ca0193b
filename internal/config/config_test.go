package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// TestParse runs testdata/parse.txt. Each case has a configuration as its input, and expects the
// effective configuration or the errors. With the argument "summary", it expects only the shard
// map.
func TestParse(t *testing.T) {
	datadriven.RunTest(t, "testdata/parse.txt", func(t *testing.T, d *datadriven.TestData) string {
		topology, storage, err := Parse([]byte(d.Input), "bank.toml")
		if err != nil {
			return "error:\n" + err.Error() + "\n"
		}
		if d.HasArg("summary") {
			return topology.Map().String() + "\n"
		}
		return Format(topology) + FormatStorage(storage)
	})
}

func TestFormatReadsBack(t *testing.T) {
	want := shard.DefaultTopology()
	want.Clusters[1].Servers[2].Addr = "[fe80::1]:700"
	btc, _ := shard.ParseCurrency("BTC")
	want.Currency, want.BankAccounts, want.Decimals = btc, []string{"@tax", "@salaries"}, []shard.Decimals{{Currency: btc, Digits: 8}}
	values := DefaultStorage()
	for i, f := range values.Fields() {
		*f.Value = f.Min + int64(i)
	}
	got, storage, err := Parse([]byte(Format(want)+FormatStorage(values)), "formatted")
	require.NoError(t, err)
	require.Equal(t, want, got)
	require.Equal(t, values, storage)

	// Default values are not written.
	require.Empty(t, FormatStorage(DefaultStorage()))
}

func TestLoad(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "bank.toml")

	// A file changes only the settings that it has.
	require.NoError(t, os.WriteFile(path, []byte("opening_balance = 7\n"), 0o600))
	got, _, err := Load(path)
	require.NoError(t, err)
	require.Equal(t, uint64(7), got.OpeningBalance)
	require.Len(t, got.Clusters, 3)

	// Without a file, all settings have their defaults.
	got, storage, err := Load("")
	require.NoError(t, err)
	require.Equal(t, shard.DefaultTopology(), got)
	require.Equal(t, DefaultStorage(), storage)

	// A file that cannot be read is named, with the cause.
	missing := filepath.Join(dir, "missing.toml")
	large := filepath.Join(dir, "large.toml")
	require.NoError(t, os.WriteFile(large, []byte(strings.Repeat("#", maxFileBytes+1)), 0o600))
	_, notFound := os.Stat(missing)
	for path, want := range map[string]string{
		missing: "cannot read the configuration: " + notFound.Error(),
		dir:     "cannot read the configuration: " + dir + " is a directory, not a TOML file",
		large:   "cannot read the configuration: " + large + " is too long: the limit is 1048576 bytes",
	} {
		_, _, err := Load(path)
		require.Error(t, err)
		require.True(t, strings.HasPrefix(err.Error(), want), err.Error())
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(Format(shard.DefaultTopology())))
	f.Add([]byte("opening_balance = 1\n[[cluster]]\nshard = 1\naccounts = \"1-5\"\n[[cluster.server]]\nid = 1\naddr = \"h:1\"\n"))
	f.Add([]byte("cluster = 3"))
	f.Add([]byte("currency = \"EUR\"\nbank_accounts = [\"@tax\"]\n[decimals]\nBTC = 8\n"))
	f.Add([]byte("bank_accounts = []\ncluster = []\n[decimals]\n"))
	f.Add([]byte("bank_accounts = []\n"))
	f.Add([]byte("[storage]\nlog_memory_mib = 64\nindex_window = 5000\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		topology, storage, err := Parse(data, "fuzz")
		if err != nil {
			require.True(t, strings.HasPrefix(err.Error(), "fuzz:"), "the error does not name the file: %v", err)
			return
		}

		// An accepted configuration survives formatting.
		back, kept, err := Parse([]byte(Format(topology)+FormatStorage(storage)), "back")
		require.NoError(t, err)
		require.Equal(t, topology, back)
		require.Equal(t, storage, kept)
	})
}
