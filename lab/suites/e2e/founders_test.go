//go:build e2e

package e2e

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/process"
)

func TestNewBankNamesTheServersToStart(t *testing.T) {
	t.Parallel()
	files, err := process.NewBank(binary, t.TempDir(), nil)
	require.NoError(t, err)
	b := &bank{files, t}
	t.Cleanup(func() { require.NoError(t, b.Close()) })

	// Only the first cluster runs, and waits for the others.
	require.NoError(t, b.Start(1, 2, 3))
	for _, n := range []int{1, 2, 3} {
		require.NoError(t, b.Says(n, "event=waiting"))
	}

	// Each command names the servers that are missing. It looks at the servers only briefly, so a
	// busy machine may need another attempt.
	for _, line := range []string{"transfer 1 2 3", "datastore", "status -o table"} {
		_, err := process.Await(runBound, line+" names the missing servers", func() (bool, string) {
			o := b.want(4, line)
			return strings.Contains(o.Out+o.Err, "the rest of the bank: start servers 4 to 9"), o.String()
		})
		require.NoError(t, err)
	}
}
