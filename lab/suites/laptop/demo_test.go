//go:build laptop

package laptop

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/process"
)

func TestDemo(t *testing.T) {
	// After the tour, pause a leader. The demo must also end while it is paused.
	dataDir := filepath.Join(t.TempDir(), "my bank")
	o, err := process.Command(*program, "Pause C2\nTransfer 1001 1002 1\n", bound, "demo", "--stop-on-error", "--data-dir", dataDir)
	require.NoError(t, err)
	require.Zero(t, o.Code, o)
	require.Contains(t, o.Out, moneyIsThere)
	require.Regexp(t, `paused server \d of C2\n  C2: server \d leads`, o.Out)

	// Clients that leave or are killed are no reason for a warning.
	logs, err := filepath.Glob(filepath.Join(dataDir, "server-*.log"))
	require.NoError(t, err)
	require.Len(t, logs, 9)
	for _, path := range logs {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		require.NotRegexp(t, `WARN.*(connection closed|connection refused|client disconnected)`, string(text))
	}
}

func TestLabs(t *testing.T) {
	lessons, err := filepath.Glob("../../../examples/lessons/*.txt")
	require.NoError(t, err)
	require.NotEmpty(t, lessons)
	for _, path := range lessons {
		t.Run(filepath.Base(path), func(t *testing.T) {
			text, err := os.ReadFile(path)
			require.NoError(t, err)

			// Notepad saves a lesson with Windows line endings.
			script := strings.ReplaceAll(string(text), "\n", "\r\n")
			o, err := process.Command(*program, script, bound, "demo", "--acts=false", "--marketplace=false")
			require.NoError(t, err)
			require.Zero(t, o.Code, o)
			require.Contains(t, o.Out, moneyIsThere)
			require.NotRegexp(t, `unknown command|exited before crash point|cannot pause|VIOLATION|FAILED|panic`, o.Out+o.Err)
		})
	}
}
