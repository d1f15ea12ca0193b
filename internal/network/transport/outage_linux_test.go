package transport

import (
	"bufio"
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"raftbank/internal/core/wire"
	"raftbank/internal/network/resolver"
)

// watchedPair returns a dialled connection, and its other end, which reads nothing by itself.
func watchedPair(t *testing.T) (*Conn, *net.TCPConn) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	nc, err := TCP(resolver.New(nil))(t.Context(), l.Addr().String())
	require.NoError(t, err)
	c := newConn(nc, bufio.NewReader(nc), clientQueueBytes)
	go c.writeAndWatch()
	t.Cleanup(func() { c.closeWithin(0) })
	for { // a slow machine may have made a second attempt to connect
		remote, err := l.Accept()
		require.NoError(t, err)
		t.Cleanup(func() { remote.Close() })
		if remote.RemoteAddr().String() == nc.LocalAddr().String() {
			return c, remote.(*net.TCPConn)
		}
	}
}

// dropPackets makes the kernel discard everything that arrives for a socket.
func dropPackets(t *testing.T, c *net.TCPConn) {
	t.Helper()
	raw, err := c.SyscallConn()
	require.NoError(t, err)
	none := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	closed := raw.Control(func(fd uintptr) {
		err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &none)
	})
	require.NoError(t, errors.Join(closed, err))
}

// The connection that is not read has had a full window for longer than the others take to fail.
func TestOnlyUnreachableHostsAreDropped(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for timers")
	}

	// One connection has a reachable peer that does not read.
	large := &wire.Reply{Body: make([]byte, 1<<20)}
	const count = 32
	unread, reader := watchedPair(t)
	for range count {
		require.NoError(t, unread.Send(large))
	}

	// Two others lose all packets, and are dropped.
	sending, remote := watchedPair(t)
	dropPackets(t, remote)
	require.NoError(t, sending.Send(&wire.Reply{}))
	idle, remote := watchedPair(t)
	dropPackets(t, remote)
	for name, c := range map[string]*Conn{"sending": sending, "idle": idle} {
		c.nc.SetReadDeadline(time.Now().Add(wait))
		// On a slow machine, the kernel's keep-alive may end the idle connection first.
		_, err := c.Receive()
		if !errors.Is(err, errUnreachable) {
			require.ErrorIs(t, err, unix.ETIMEDOUT, "%s connection", name)
		}
	}

	// The first still delivers everything.
	reader.SetReadDeadline(time.Now().Add(wait))
	_, err := io.CopyN(io.Discard, reader, int64(count*len(wire.Append(nil, large))))
	require.NoError(t, err, "the connection that was not read has lost data")
}
