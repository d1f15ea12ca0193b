//go:build unix

package datadir

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCopyFollowsSymbolicLinks(t *testing.T) {
	bank := t.TempDir()
	temp := t.TempDir()
	original := filepath.Join(bank, "1")
	otherDisk := filepath.Join(bank, "disk")
	require.NoError(t, os.Mkdir(original, 0o700))
	require.NoError(t, os.Mkdir(otherDisk, 0o700))
	rows := filepath.Join(otherDisk, "rows")
	require.NoError(t, os.WriteFile(rows, []byte("rows"), 0o600))
	require.NoError(t, os.Symlink(original, filepath.Join(otherDisk, "back")))
	for name, target := range map[string]string{
		"absolute": rows, "relative": "../disk/rows", "directory": "../disk",
		"dangling": "../gone", "device": os.DevNull, "parent": "..", "temp": temp,
	} {
		require.NoError(t, os.Symlink(target, filepath.Join(original, name)))
	}
	copied := filepath.Join(temp, "copy")
	require.NoError(t, Copy(original, copied))

	// The copy has the data, and a write to it does not reach the original.
	for _, name := range []string{"absolute", "relative", "directory/rows"} {
		data, err := os.ReadFile(filepath.Join(copied, name))
		require.NoError(t, err)
		require.Equal(t, "rows", string(data), name)
		require.NoError(t, os.WriteFile(filepath.Join(copied, name), []byte("changed"), 0o600))
	}
	data, err := os.ReadFile(rows)
	require.NoError(t, err)
	require.Equal(t, "rows", string(data))

	// The other links keep their names, and lead nowhere.
	for _, name := range []string{"dangling", "device", "parent", "temp", "directory/back"} {
		_, err := os.Lstat(filepath.Join(copied, name))
		require.NoError(t, err)
		require.ErrorIs(t, os.WriteFile(filepath.Join(copied, name), nil, 0o600), fs.ErrNotExist, name)
	}
}
