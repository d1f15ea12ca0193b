package transport

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"errors"
)

// ErrHTTPPort reports that a client was given the address of an HTTP server.
var ErrHTTPPort = errors.New("this is an HTTP address, but the client needs a server's port: " +
	"use HOST:PORT from the bank's configuration, such as localhost:9001")

// httpReply begins every HTTP/1 response. No frame begins with it, because as a frame length it
// would be far over the limit.
const httpReply = "HTTP"

// refuseHTTP fails if the next bytes are an HTTP response.
func refuseHTTP(r *bufio.Reader) error {
	b, err := r.Peek(len(httpReply))
	if string(b) == httpReply {
		return ErrHTTPPort
	}
	return err
}

// refuseHTTPS makes a TLS handshake fail if the server agrees to speak HTTP, which a server of the
// bank never does. The handshake fails before the token is sent.
func refuseHTTPS(config *tls.Config) {
	verify := config.VerifyConnection
	config.NextProtos = []string{"http/1.1"}
	config.VerifyConnection = func(s tls.ConnectionState) error {
		if s.NegotiatedProtocol != "" {
			return ErrHTTPPort
		}
		return verify(s)
	}
}

// isHTTPPort reports whether a handshake's error means that addr is an HTTP server. It covers the
// cases in which only one of the two sides uses TLS. If the server hung up without answering, it
// connects once more to probe for HTTPS.
func (connect Dialer) isHTTPPort(ctx context.Context, addr string, cause error) bool {
	if plain, ok := errors.AsType[tls.RecordHeaderError](cause); ok {
		return bytes.HasPrefix(plain.RecordHeader[:], []byte(httpReply))
	}
	if !hungUp(cause) {
		return false
	}
	nc, err := connect(ctx, addr)
	if err != nil {
		return false
	}
	defer nc.Close()
	// The probe always aborts the handshake and sends no data, so it need not verify the
	// certificate.
	config := &tls.Config{InsecureSkipVerify: true, VerifyConnection: func(tls.ConnectionState) error { return cause }}
	refuseHTTPS(config)
	return errors.Is(tls.Client(nc, config).HandshakeContext(ctx), ErrHTTPPort)
}
