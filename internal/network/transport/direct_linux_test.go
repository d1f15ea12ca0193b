package transport

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/wire"
)

// socketPair returns two ends of one TCP connection.
func socketPair(t *testing.T) (near, far net.Conn) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	ctx, cancel := context.WithTimeout(t.Context(), wait)
	defer cancel()
	var d net.Dialer
	near, err = d.DialContext(ctx, "tcp", l.Addr().String())
	require.NoError(t, err)
	t.Cleanup(func() { near.Close() })
	far, err = l.Accept()
	require.NoError(t, err)
	t.Cleanup(func() { far.Close() })
	far.SetDeadline(time.Now().Add(wait))
	return near, far
}

// TestSendWritesDirectlyToTheSocket sends on a connection whose writer was never started.
func TestSendWritesDirectlyToTheSocket(t *testing.T) {
	near, far := socketPair(t)
	c := newConn(near, bufio.NewReader(near), 1<<20)
	for i := range uint64(3) {
		require.NoError(t, c.Send(probe(i)))
	}
	r := bufio.NewReader(far)
	for i := range uint64(3) {
		m, err := wire.ReadFrame(r)
		require.NoError(t, err, "message %d", i)
		require.Equal(t, i, m.(*wire.Probe).Term, "message %d", i)
	}

	// No bytes count as queued.
	require.Zero(t, c.charged())
}

// TestWriterWritesTheRest fills a socket that is not being read. Send must not block, the queued
// bytes must be counted, and everything must arrive in order once the other side reads.
func TestWriterWritesTheRest(t *testing.T) {
	near, far := socketPair(t)
	c := newConn(near, bufio.NewReader(near), 256<<20)
	const n = 200
	for i := range n {
		require.NoError(t, c.Send(&wire.AdminRequest{Request: uint64(i), Body: make([]byte, 100_000)}))
		if i == n/2 {
			require.NotZero(t, c.charged(), "the socket took 10 MB that nobody read")
			go c.writeLoop()
		}
	}
	r := bufio.NewReader(far)
	for i := range n {
		m, err := wire.ReadFrame(r)
		require.NoError(t, err, "message %d", i)
		require.Equal(t, uint64(i), m.(*wire.AdminRequest).Request, "message %d", i)
	}

	// After Close, the stream ends and no bytes count as queued.
	c.Close()
	_, err := r.ReadByte()
	require.Equal(t, io.EOF, err, "after the last message")
	require.Zero(t, c.charged())
}

// The test sends large, distinct replies to a socket that is not being read. The buffer with the
// remainder of a partial direct write must not be reused until the writer has sent it.
func TestUnwrittenBytesAreNotOverwritten(t *testing.T) {
	near, far := socketPair(t)
	c := newConn(near, bufio.NewReader(near), 256<<20)
	r := bufio.NewReader(far)
	const size = 3 << 20
	sent, came, left := byte(0), byte(0), 0
	send := func() {
		t.Helper()
		sent++
		require.NoError(t, c.Send(&wire.Reply{Request: uint64(sent), Body: bytes.Repeat([]byte{sent}, size)}))
	}
	for round := range 3 {
		for left = 0; left == 0; { // send until bytes are queued or the writer is busy
			send()
			c.mu.Lock()
			left = len(c.queued) + len(c.unwritten)
			if c.writing {
				left++
			}
			c.mu.Unlock()
		}
		for range 3 {
			send()
		}
		if round == 0 {
			go c.writeLoop()
		}

		// Each reply consists of its own number.
		for came < sent {
			came++
			m, err := wire.ReadFrame(r)
			require.NoError(t, err)
			reply := m.(*wire.Reply)
			require.Equal(t, uint64(came), reply.Request)
			require.Len(t, reply.Body, size)
			require.Equal(t, size, bytes.Count(reply.Body, []byte{came}))
		}
	}
	c.Close()
}

func TestSocketReaderReadsUntilEOF(t *testing.T) {
	near, far := socketPair(t)
	r := newReader(near)
	_, ok := r.(readerFunc)
	require.True(t, ok, "the reader of a socket is a %T", r)

	// An empty buffer reads nothing.
	n, err := r.Read(nil)
	require.NoError(t, err)
	require.Zero(t, n)

	// The reader returns all writes, and then EOF.
	go func() {
		for _, part := range []string{"one", "two", "three"} {
			far.Write([]byte(part))
		}
		far.Close()
	}()
	near.SetDeadline(time.Now().Add(wait))
	got, err := io.ReadAll(r)
	require.NoError(t, err)
	require.Equal(t, "onetwothree", string(got))
	n, err = r.Read(make([]byte, 1))
	require.Zero(t, n)
	require.Equal(t, io.EOF, err)
}

// TestSocketReaderReturnsErrors reads after a deadline, after a reset by the peer, and after a
// local Close.
func TestSocketReaderReturnsErrors(t *testing.T) {
	near, far := socketPair(t)
	r := newReader(near)
	b := make([]byte, 10)

	// The deadline has passed.
	near.SetReadDeadline(time.Unix(1, 0))
	n, err := r.Read(b)
	require.Zero(t, n)
	require.ErrorIs(t, err, os.ErrDeadlineExceeded)

	// The peer resets the connection.
	near.SetReadDeadline(time.Now().Add(wait))
	require.NoError(t, far.(*net.TCPConn).SetLinger(0))
	far.Close() // with a linger time of 0, this sends a reset
	n, err = r.Read(b)
	require.Zero(t, n)
	require.ErrorIs(t, err, syscall.ECONNRESET)

	// The connection is closed locally.
	near.Close()
	n, err = r.Read(b)
	require.Zero(t, n)
	require.ErrorIs(t, err, net.ErrClosed)
}
