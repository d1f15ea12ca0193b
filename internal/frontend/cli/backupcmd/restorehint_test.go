package backupcmd_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

func TestUnusableTargetDoesNotBlameTheBackup(t *testing.T) {
	backups := filepath.Join(t.TempDir(), "backups")
	code, _, errs := clitest.Run(clitest.StaysOpen{Backend: clitest.BooksBank(t)}, "", nil, "backup", backups)
	require.Equal(t, exit.OK, code, errs)

	// One target has the output of a killed restore, and the other is a file.
	killed := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(killed, ".restoring"), 0o700))
	for _, target := range []string{killed, clitest.NewFile(t, "file", "")} {
		code, _, errs := clitest.Run(nil, "", nil, "restore", backups, "--to", target)
		require.Equal(t, 1, code, errs)
		require.NotContains(t, errs, "damaged")
	}
}
