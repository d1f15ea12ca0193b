package sandbox

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

func TestSandboxRefusesAnotherBanksDirectory(t *testing.T) {
	// The directory has a server's data, as raftbank start leaves it.
	dir := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(dir, "1"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "1", "data"), nil, 0o600))
	_, end, err := New(dir, shard.DefaultTopology())
	end()
	require.ErrorContains(t, err, "the data of another bank")
	require.NoFileExists(t, filepath.Join(dir, "bank.toml"))

	// The directory of an earlier demo or benchmark is used again.
	require.NoError(t, os.WriteFile(filepath.Join(dir, "server-1.log"), nil, 0o600))
	_, end, err = New(dir, shard.DefaultTopology())
	end()
	require.NoError(t, err)
}
