package clustercmd_test

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// A rolling upgrade from 0.10.0 would let each client reach only some clusters, so no command may
// advise it, or report the old servers as merely down.
func TestOldServersAreNamedWithTheirRemedy(t *testing.T) {
	for name, old := range map[string][]shard.ServerID{
		"servers 1, 2, 3, 4, 5, 6, 7, 8, 9": {1, 2, 3, 4, 5, 6, 7, 8, 9},
		"servers 2, 3, 4, 5, 6, 7, 8, 9":    {2, 3, 4, 5, 6, 7, 8, 9},
		"server 9":                          {9},
	} {
		for _, command := range []string{"status", "status --wait", "upgrade", "upgrade finish"} {
			t.Run(command+" with "+name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					b := clitest.NewMemBank(t, clitest.TooOld(old...))
					code, _, errs := clitest.Run(b, "", nil, strings.Fields(command)...)
					require.Equal(t, exit.Usage, code, errs)
					require.Contains(t, errs, "0.10.0 or older runs on "+name)
					require.Contains(t, errs, "stop the whole bank")
					require.NotContains(t, errs, "start the newer raftbank")
				})
			})
		}
	}
}
