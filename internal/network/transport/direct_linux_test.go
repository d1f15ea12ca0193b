package transport

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"raftbank/internal/core/wire"
)

// socketPair returns two ends of one TCP connection.
func socketPair(t *testing.T) (near, far net.Conn) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	ctx, cancel := context.WithTimeout(t.Context(), wait)
	defer cancel()
	var d net.Dialer
	if near, err = d.DialContext(ctx, "tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { near.Close() })
	if far, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { far.Close() })
	far.SetDeadline(time.Now().Add(wait))
	return near, far
}

// TestSendWritesDirectlyToTheSocket sends on a connection whose writer was never started.
func TestSendWritesDirectlyToTheSocket(t *testing.T) {
	near, far := socketPair(t)
	c := newConn(near, bufio.NewReader(near), 1<<20)
	for i := range uint64(3) {
		if err := c.Send(probe(i)); err != nil {
			t.Fatal(err)
		}
	}
	r := bufio.NewReader(far)
	for i := range uint64(3) {
		m, err := wire.ReadFrame(r)
		if err != nil || m.(*wire.Probe).Term != i {
			t.Fatalf("message %d: got %+v, %v", i, m, err)
		}
	}
	if c.charged() != 0 {
		t.Errorf("%d bytes still count as held", c.charged())
	}
}

// TestWriterWritesTheRest fills a socket that is not being read. Send must not block, the queued
// bytes must be counted, and everything must arrive in order once the other side reads.
func TestWriterWritesTheRest(t *testing.T) {
	near, far := socketPair(t)
	c := newConn(near, bufio.NewReader(near), 256<<20)
	const n = 200
	for i := range n {
		if err := c.Send(&wire.AdminRequest{Header: wire.Header{Request: uint64(i)}, Body: make([]byte, 100_000)}); err != nil {
			t.Fatal(err)
		}
		if i == n/2 {
			if c.charged() == 0 {
				t.Fatal("the socket took 10 MB that nobody read")
			}
			go c.writeLoop()
		}
	}
	r := bufio.NewReader(far)
	for i := range n {
		m, err := wire.ReadFrame(r)
		if err != nil || m.(*wire.AdminRequest).Request != uint64(i) {
			t.Fatalf("message %d: %v", i, err)
		}
	}
	c.Close()
	if _, err := r.ReadByte(); err != io.EOF {
		t.Errorf("after the last message: %v, want the end", err)
	}
	if c.charged() != 0 {
		t.Errorf("%d bytes still count as held", c.charged())
	}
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
		if err := c.Send(&wire.Reply{Request: uint64(sent), Body: bytes.Repeat([]byte{sent}, size)}); err != nil {
			t.Fatal(err)
		}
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
		for came < sent {
			came++
			m, err := wire.ReadFrame(r)
			if err != nil {
				t.Fatal(err)
			}
			reply := m.(*wire.Reply)
			if reply.Request != uint64(came) || len(reply.Body) != size || bytes.Count(reply.Body, []byte{came}) != size {
				t.Fatalf("reply %d: request %d, %d of %d bytes are its own", came, reply.Request, bytes.Count(reply.Body, []byte{came}), size)
			}
		}
	}
	c.Close()
}

func TestSocketReaderReadsUntilEOF(t *testing.T) {
	near, far := socketPair(t)
	r := newReader(near)
	if _, ok := r.(readerFunc); !ok {
		t.Fatalf("the reader of a socket is a %T", r)
	}
	if n, err := r.Read(nil); n != 0 || err != nil {
		t.Fatalf("read of nothing: %d, %v", n, err)
	}
	go func() {
		for _, part := range []string{"one", "two", "three"} {
			far.Write([]byte(part))
		}
		far.Close()
	}()
	near.SetDeadline(time.Now().Add(wait))
	got, err := io.ReadAll(r)
	if string(got) != "onetwothree" || err != nil {
		t.Fatalf("got %q, %v", got, err)
	}
	if n, err := r.Read(make([]byte, 1)); n != 0 || err != io.EOF {
		t.Fatalf("after the end: %d, %v", n, err)
	}
}

// TestSocketReaderReturnsErrors reads after a deadline, after a reset by the peer, and after a
// local Close.
func TestSocketReaderReturnsErrors(t *testing.T) {
	near, far := socketPair(t)
	r := newReader(near)
	b := make([]byte, 10)
	near.SetReadDeadline(time.Unix(1, 0))
	if n, err := r.Read(b); n != 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("past the deadline: %d, %v", n, err)
	}
	near.SetReadDeadline(time.Now().Add(wait))
	if err := far.(*net.TCPConn).SetLinger(0); err != nil {
		t.Fatal(err)
	}
	far.Close() // with a linger time of 0, this sends a reset
	if n, err := r.Read(b); n != 0 || !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("after a reset: %d, %v", n, err)
	}
	near.Close()
	if n, err := r.Read(b); n != 0 || !errors.Is(err, net.ErrClosed) {
		t.Errorf("after closing: %d, %v", n, err)
	}
}
