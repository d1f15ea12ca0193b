package runcmd

import (
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/clientserver"
)

func TestFirstPortIsSavedAndFound(t *testing.T) {
	dir, first := t.TempDir(), 9101
	a := app.New(nil, io.Discard, io.Discard)
	s := startArgs{DataDir: dir, Port: clientserver.DefaultPort, LogLevel: "warn", FirstPort: &first}
	require.NoError(t, configureStart(a, &s))
	require.True(t, s.unsaved)
	require.NoError(t, saveClusters(a, dir))

	// Other commands use the bank's ports, and not the default ones of some other program.
	other := app.New(nil, io.Discard, io.Discard)
	other.FindLocalBank(dir)
	require.NoError(t, other.LoadConfig())
	require.Equal(t, "127.0.0.1:9109", other.Topology.Servers()[8].Addr)
}
