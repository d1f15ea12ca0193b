//go:build laptop

package laptop

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/process"
)

// On a Mac, a sync flushes the whole drive. An M1 Pro is reported to need 18 ms, one sync at a time.
const macSyncMs = "18"

// maxStartSyncs bounds the syncs of nine new servers. About 420 are needed, which take a Mac 8 s.
const maxStartSyncs = 550

func TestSlowSyncs(t *testing.T) {
	slowsync := filepath.Join(t.TempDir(), "slowsync")
	out, err := exec.Command("cc", "-Wall", "-Werror", "-pthread", "-o", slowsync, "testdata/slowsync.c").CombinedOutput()
	require.NoError(t, err, "%s", out)
	demo := func(t *testing.T, syncMs string, args ...string) process.Output {
		o, err := process.Command(slowsync, "", bound, append([]string{syncMs, *program, "demo"}, args...)...)
		require.NoError(t, err)
		require.Zero(t, o.Code, o)
		return o
	}

	t.Run("the tour passes on a Mac", func(t *testing.T) {
		require.Contains(t, demo(t, macSyncMs).Out, moneyIsThere)
	})
	t.Run("a start may take longer than any deadline", func(t *testing.T) {
		require.Contains(t, demo(t, "70", "--acts=false").Out, "leads")
	})
	t.Run("the start needs few syncs", func(t *testing.T) {
		count := regexp.MustCompile(`slowsync: (\d+) syncs`).FindStringSubmatch(demo(t, "0", "--acts=false").Err)
		require.NotNil(t, count)
		syncs, err := strconv.Atoi(count[1])
		require.NoError(t, err)
		require.Positive(t, syncs)
		require.Less(t, syncs, maxStartSyncs)
	})
}
