package transport

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"

	"raftbank/internal/core/wire"
)

// errKeyUpdate fails a write that crypto/tls starts on its own, such as the response to a key
// update request. Such a write would bypass the Conn's queue. raftbank never requests a key update.
var errKeyUpdate = errors.New("the remote side requested a TLS key update, which is not supported")

// A tlsConn is a TLS connection whose encryption can be separated from writing. During the
// handshake it behaves like a tls.Conn. Afterwards a Conn calls encrypt and writes the resulting
// records to the socket itself, so that non-blocking writes work as they do without TLS.
type tlsConn struct {
	*tls.Conn
	socket *tlsSocket
}

// A tlsSocket is the net.Conn underneath a tlsConn. From the first call of encrypt, it collects TLS
// records in a buffer instead of sending them.
type tlsSocket struct {
	net.Conn
	r io.Reader // reads from the socket

	mu sync.Mutex
	// guarded by mu
	buffering  bool   // Write appends to out instead of sending; never reset
	encrypting bool   // encrypt is running; once buffering is set, Write fails at any other time
	out        []byte // the records from the latest call of encrypt
}

// handshakeTLS performs the TLS handshake and returns a *tlsConn. side is tls.Client or tls.Server.
func handshakeTLS(ctx context.Context, nc net.Conn, side func(net.Conn, *tls.Config) *tls.Conn, config *tls.Config) (net.Conn, error) {
	low := &tlsSocket{Conn: nc, r: newReader(nc)}
	s := &tlsConn{side(low, config), low}
	if err := s.HandshakeContext(ctx); err != nil {
		return nil, fmt.Errorf("TLS: %w", err)
	}
	return s, nil
}

// Close closes the socket without sending TLS's close_notify alert. Frames carry their length, so
// the receiver detects a truncated one anyway.
func (s *tlsConn) Close() error { return s.socket.Close() }

// Read implements net.Conn.
func (s *tlsSocket) Read(b []byte) (int, error) { return s.r.Read(b) }

// Write implements net.Conn.
func (s *tlsSocket) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case !s.buffering:
		return s.Conn.Write(b)
	case !s.encrypting:
		return 0, errKeyUpdate
	}
	s.out = append(s.out, b...)
	return len(b), nil
}

// encrypt returns the TLS records for frames. The result is valid until the next call, which reuses
// the buffer unless its capacity exceeds the given limit.
func (s *tlsConn) encrypt(frames []byte, kept int) ([]byte, error) {
	s.socket.begin(kept)
	_, err := s.Write(frames)
	return s.socket.end(), err
}

func (s *tlsSocket) begin(kept int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if cap(s.out) > kept {
		s.out = nil
	}
	s.buffering = true
	s.encrypting = true
	s.out = s.out[:0]
}

func (s *tlsSocket) end() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.encrypting = false
	return s.out
}

// acceptTLS performs the TLS handshake on an accepted connection, unless the bank is open. A client
// that does not use TLS has no token, and is sent a refusal in plaintext so that it can read the
// reason.
func (s *Server) acceptTLS(ctx context.Context, nc net.Conn) (net.Conn, error) {
	if s.o.Authority == nil {
		return nc, nil
	}
	line, err := handshakeTLS(ctx, nc, tls.Server, s.o.Authority.ServerTLS())
	var plain tls.RecordHeaderError
	if errors.As(err, &plain) && plain.Conn != nil {
		_, _ = nc.Write(wire.AppendPlainRefusal(nil, noToken)) // best effort
		return nil, errors.New("the client does not use TLS, so it has no token")
	}
	return line, err
}

// takesNoToken is the refusal that an open bank sends to a client with a token.
const takesNoToken = "this bank is open and does not accept tokens: omit --token-file and unset RAFTBANK_TOKEN"

// refuseTLS returns an error if a connection to an open bank starts with a TLS ClientHello, which a
// client sends if it has a token. It answers with a plaintext refusal, which Dial recognizes
// through isOpenBank. Any other input stays unread in r.
func refuseTLS(nc net.Conn, r *bufio.Reader) error {
	// A TLS record starts with its type, two version bytes and a big-endian length. No valid Hello
	// looks like this: b[3] is the highest byte of a frame's length, so any value but 0 is far over
	// the limit.
	const handshake, major = 22, 3
	b, err := r.Peek(5)
	if err != nil || b[0] != handshake || b[1] != major || b[3] == 0 {
		return nil // a read error recurs when the caller reads the frame
	}
	// Read the whole record first. Closing a socket with unread data sends a reset, which could
	// discard the answer.
	if _, err := r.Discard(len(b) + int(b[3])<<8 + int(b[4])); err != nil {
		return err
	}
	_, _ = nc.Write(openAnswer()) // best effort
	return errors.New("the client uses TLS, as clients with a token do, but " + takesNoToken)
}

func openAnswer() []byte {
	return wire.AppendPlainRefusal(nil, takesNoToken)
}

// isOpenBank reports whether a TLS handshake failed because the server answered with the refusal of
// an open bank.
func isOpenBank(err error) bool {
	var plain tls.RecordHeaderError
	return errors.As(err, &plain) && bytes.HasPrefix(openAnswer(), plain.RecordHeader[:])
}
