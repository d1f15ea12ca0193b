package restore

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRestoreIntoANewVolume(t *testing.T) {
	volume := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(volume, "lost+found"), 0o700))
	write := func(to string) error { return os.WriteFile(filepath.Join(to, "bank.key"), nil, 0o600) }
	require.NoError(t, writeStaged(volume, write))
	require.ErrorIs(t, writeStaged(volume, write), fs.ErrExist, "a second restore into the volume")
}
