//go:build unix

package supervisor

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Servers that restart on new volumes would create a new, empty bank.
func TestAServerIsNotRestartedOnANewVolume(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for the delay of a restart")
	}
	b := &Bank{sup: helperSupervisor(t.TempDir()), stdout: map[int]*bytes.Buffer{1: {}}}
	b.o.DataDir = t.TempDir()
	b.o.Warnf = t.Logf
	defer b.sup.StopAll()
	require.NoError(t, os.MkdirAll(filepath.Join(b.serverDir(1), "lost+found"), 0o700))
	require.NoError(t, b.sup.Start(1))
	require.NoError(t, b.sup.Kill(1))

	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second) // only a failing test waits this long
	defer cancel()
	require.ErrorContains(t, b.watch(ctx, 1), "missing or empty")
}
