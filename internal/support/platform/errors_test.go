package platform

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// These tests provoke each error, because the numbers are what differs between systems.

func listen(t *testing.T) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	return l
}

func TestAddrInUse(t *testing.T) {
	_, err := net.Listen("tcp", listen(t).Addr().String())
	require.True(t, IsAddrInUse(err), err)
	require.False(t, IsConnRefused(err))
}

func TestConnRefused(t *testing.T) {
	// The port of an outgoing connection is reserved, but nothing listens on it.
	holder, err := net.Dial("tcp", listen(t).Addr().String())
	require.NoError(t, err)
	defer holder.Close()

	_, err = net.Dial("tcp", holder.LocalAddr().String())
	require.True(t, IsConnRefused(err), err)
	require.False(t, IsAddrInUse(err))
}

func TestConnLost(t *testing.T) {
	l := listen(t)
	caller, err := net.Dial("tcp", l.Addr().String())
	require.NoError(t, err)
	accepted, err := l.Accept()
	require.NoError(t, err)
	defer accepted.Close()

	// The caller leaves. The first write makes its system reset the connection.
	require.NoError(t, caller.Close())
	for err == nil {
		_, err = accepted.Write([]byte("reply"))
	}
	require.True(t, IsConnLost(err), err)
	require.False(t, IsConnLost(io.EOF))
}

func TestNotDir(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	_, err := os.Stat(filepath.Join(file, "below"))
	require.True(t, IsNotDir(err), err)
}
