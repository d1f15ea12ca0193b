package clustercmd_test

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// A server that has failed to start with the new version must not look like a finished upgrade.
func TestUpgradeIsNotFinishedWhileAServerIsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := clitest.NewMemBank(t, clitest.Minority)
		code, _, notes := clitest.Run(b, "", nil, "upgrade")
		require.Equal(t, exit.OK, code, notes)
		require.Contains(t, notes, "no answer from servers 1 and 2")
		require.NotContains(t, notes, "The upgrade is finished")
	})
}
