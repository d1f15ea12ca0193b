package cli_test

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/config"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

func TestCommandsNameALocalBankOnOtherPorts(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.Mkdir(deploy.DefaultDataDir, 0o700))
	file := deploy.OwnConfig(deploy.DefaultDataDir)
	run := func(args ...string) (out, errs string) {
		code, out, errs := clitest.Run(nil, "", nil, args...)
		require.Equal(t, exit.OK, code, errs)
		return out, errs
	}

	// A smaller bank on the default ports is the one that the user expects.
	bank := deploy.LocalBank(1)
	require.NoError(t, os.WriteFile(file, []byte(config.Format(bank)), 0o600))
	_, errs := run("config")
	require.Empty(t, errs)

	// A bank on other ports is named.
	moved, _ := run("config", "--first-port", "9101")
	require.NoError(t, os.WriteFile(file, []byte(moved), 0o600))
	out, errs := run("config")
	require.Equal(t, "using the bank of "+file+", whose first port is 9101\n", errs)

	// Naming the file gives the same output without the note, and so does --quiet.
	for _, flag := range []string{"--config=" + file, "--quiet"} {
		same, errs := run("config", flag)
		require.Equal(t, out, same, flag)
		require.Empty(t, errs, flag)
	}
}
