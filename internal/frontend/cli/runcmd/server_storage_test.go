package runcmd

import (
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"raftbank/internal/config"
	"raftbank/internal/frontend/cli/app"
)

// TestStorageFlagsOverrideTheConfiguration checks the precedence: flag, then file, then default.
func TestStorageFlagsOverrideTheConfiguration(t *testing.T) {
	_, file, err := config.Parse([]byte("[storage]\nlog_memory_mib = 7\nhistory_memory_mib = 9\n"), "bank.toml")
	require.NoError(t, err)
	a := &app.App{Storage: file}
	parse := func(args ...string) (config.Storage, error) {
		var given config.Storage
		f := pflag.NewFlagSet("server", pflag.ContinueOnError)
		addStorageFlags(f, &given)
		require.NoError(t, f.Parse(args))
		return effectiveStorage(a, f, given)
	}

	// A flag overrides the file, which overrides the default.
	want := config.DefaultStorage()
	want.LogMemoryMiB, want.HistoryMemoryMiB, want.LogSegmentMiB = 7, 11, 64
	got, err := parse("--history-memory", "11", "--log-segment=64")
	require.NoError(t, err)
	require.Equal(t, want, got)

	// The server gets the sizes in bytes.
	m := storageOf(got)
	require.Equal(t, int64(7<<20), m.LogBytes)
	require.Equal(t, int64(11<<20), m.HistoryBytes)
	require.Equal(t, int64(64<<20), m.SegmentSize)
	require.Equal(t, 1<<18, m.IndexWindow)
	require.Equal(t, int64(32<<20), m.IndexBytes)
	require.Zero(t, m.FilterBytes)
	require.Equal(t, int64(64<<20), m.CheckpointSize)
	require.Equal(t, int64(1<<30), m.MaxLogSize)

	// An invalid value is refused with the valid range.
	_, err = parse("--index-window", "5")
	require.ErrorContains(t, err, "--index-window is 5: must be between 1024 and 67108864", "an index window of 5")

	// Without a file or flags, the defaults apply.
	a.Storage = config.Storage{}
	got, err = parse()
	require.NoError(t, err)
	require.Equal(t, config.DefaultStorage(), got)
}
