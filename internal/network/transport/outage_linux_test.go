package transport

import (
	"bufio"
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"raftbank/internal/core/wire"
)

// watchedPair returns a dialled connection, and its other end, which reads nothing by itself.
func watchedPair(t *testing.T) (*Conn, *net.TCPConn) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	nc, err := connectTCP(t.Context(), l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	c := newConn(nc, bufio.NewReader(nc), clientQueueBytes)
	go c.writeAndWatch()
	t.Cleanup(func() { c.closeWithin(0) })
	for { // a slow machine may have made a second attempt to connect
		remote, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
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
	if err != nil {
		t.Fatal(err)
	}
	none := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	closed := raw.Control(func(fd uintptr) {
		err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &none)
	})
	if err := errors.Join(closed, err); err != nil {
		t.Fatal(err)
	}
}

// The connection that is not read has had a full window for longer than the others take to fail.
func TestOnlyUnreachableHostsAreDropped(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for timers")
	}
	large := &wire.Reply{Body: make([]byte, 1<<20)}
	const count = 32
	unread, reader := watchedPair(t)
	for range count {
		if err := unread.Send(large); err != nil {
			t.Fatal(err)
		}
	}
	sending, remote := watchedPair(t)
	dropPackets(t, remote)
	if err := sending.Send(&wire.Reply{}); err != nil {
		t.Fatal(err)
	}
	idle, remote := watchedPair(t)
	dropPackets(t, remote)
	for name, c := range map[string]*Conn{"sending": sending, "idle": idle} {
		c.nc.SetReadDeadline(time.Now().Add(wait))
		// On a slow machine, the kernel's keep-alive may end the idle connection first.
		if _, err := c.Receive(); !errors.Is(err, errUnreachable) && !errors.Is(err, unix.ETIMEDOUT) {
			t.Errorf("%s connection: got %v, want %v", name, err, errUnreachable)
		}
	}
	reader.SetReadDeadline(time.Now().Add(wait))
	if _, err := io.CopyN(io.Discard, reader, int64(count*len(wire.Append(nil, large)))); err != nil {
		t.Errorf("the connection that was not read has lost data: %v", err)
	}
}
