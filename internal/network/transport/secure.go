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

// errUnasked ends a connection whose other side wants TLS to answer it at its own pace. No raftbank does.
var errUnasked = errors.New("the remote side requested a TLS key update, which is not supported")

// secured is a connection under TLS. During the handshake it is one like others. Afterwards its Conn seals frames, and writes them to
// the socket itself, as it does without TLS.
type secured struct {
	*tls.Conn
	low *sealed
}

// sealed is the socket below TLS.
type sealed struct {
	net.Conn
	r io.Reader // of the socket

	mu sync.Mutex
	// guarded by mu
	keeps   bool   // what TLS writes is kept, not sent
	sealing bool   // seal is at work: nothing else may write
	out     []byte // what was sealed last
}

// secure does the TLS handshake. side is tls.Client or tls.Server.
func secure(ctx context.Context, nc net.Conn, side func(net.Conn, *tls.Config) *tls.Conn, config *tls.Config) (net.Conn, error) {
	low := &sealed{Conn: nc, r: newReader(nc)}
	s := &secured{side(low, config), low}
	if err := s.HandshakeContext(ctx); err != nil {
		return nil, fmt.Errorf("TLS: %w", err)
	}
	return s, nil
}

// Close closes the socket at once: frames tell where they end, so nobody needs TLS to say goodbye.
func (s *secured) Close() error { return s.low.Close() }

// Read implements net.Conn for TLS.
func (s *sealed) Read(b []byte) (int, error) { return s.r.Read(b) }

// Write implements net.Conn for TLS.
func (s *sealed) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case !s.keeps:
		return s.Conn.Write(b)
	case !s.sealing:
		return 0, errUnasked
	}
	s.out = append(s.out, b...)
	return len(b), nil
}

// seal returns frames as they go over the network. The bytes are good until the next call. A buffer for them is kept up to a size.
func (s *secured) seal(frames []byte, kept int) ([]byte, error) {
	s.low.begin(kept)
	_, err := s.Write(frames)
	return s.low.end(), err
}

func (s *sealed) begin(kept int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if cap(s.out) > kept {
		s.out = nil
	}
	s.keeps, s.sealing, s.out = true, true, s.out[:0]
}

func (s *sealed) end() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sealing = false
	return s.out
}

// protect puts an accepted connection under TLS, if the bank has keys. A client without a token gets an answer that it can read.
func (s *Server) protect(ctx context.Context, nc net.Conn) (net.Conn, error) {
	if s.o.Authority == nil {
		return nc, nil
	}
	line, err := secure(ctx, nc, tls.Server, s.o.Authority.ServerTLS())
	var plain tls.RecordHeaderError
	if errors.As(err, &plain) && plain.Conn != nil {
		_, _ = nc.Write(wire.Append(nil, &wire.HelloReply{Refuse: noToken, Legacy: true})) // it may have gone
		return nil, errors.New("the client does not use TLS, so it has no token")
	}
	return line, err
}

// takesNoToken is what a client with a token is told by an open bank.
const takesNoToken = "this bank is open and does not accept tokens: omit --token-file and unset RAFTBANK_TOKEN"

// refuseTLS answers a greeting of TLS to an open bank: a client with a token sends one. What it answers is no TLS, and Dial knows it.
// Whatever else has arrived stays in r.
func refuseTLS(nc net.Conn, r *bufio.Reader) error {
	const handshake, major = 22, 3 // as a frame's length they would be far over the bound, with b[3] as its highest byte
	b, err := r.Peek(5)
	if err != nil || b[0] != handshake || b[1] != major || b[3] == 0 {
		return nil // whoever reads the frame finds the error
	}
	// To close a connection with bytes unread could take the answer away.
	if _, err := r.Discard(len(b) + int(b[3])<<8 + int(b[4])); err != nil {
		return err
	}
	_, _ = nc.Write(openAnswer()) // it may have gone
	return errors.New("the client uses TLS, as clients with a token do, but " + takesNoToken)
}

func openAnswer() []byte {
	return wire.Append(nil, &wire.HelloReply{Refuse: takesNoToken, Legacy: true})
}

// isOpenBank reports whether a handshake of TLS failed since an open bank answered it.
func isOpenBank(err error) bool {
	var plain tls.RecordHeaderError
	return errors.As(err, &plain) && bytes.HasPrefix(openAnswer(), plain.RecordHeader[:])
}
