package transport

import (
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLeavingDuringHandshakeIsNoWarning(t *testing.T) {
	s := start(t, 1, nil)
	nc, err := net.Dial("tcp", s.Addr())
	require.NoError(t, err)
	dialClient(t, s) // connections are accepted in order, so the server now has the first one
	if underTLS {
		err = nc.(*net.TCPConn).SetLinger(0) // Close then sends a reset
	} else {
		_, err = nc.Write([]byte{1}) // the start of a frame
	}
	require.NoError(t, err)
	nc.Close()
	s.log.await(t, `level=DEBUG msg="connection closed during the handshake"`)
}

func TestDisconnectIsDistinguishedFromRefusal(t *testing.T) {
	for _, err := range []error{io.ErrUnexpectedEOF, syscall.ECONNRESET, syscall.EPIPE} {
		require.True(t, wentAway(fmt.Errorf("TLS: %w", err)), "%v would be a warning", err)
		require.False(t, wentAway(errors.Join(&RefusedError{"wrong key"}, err)), "%v hides a refusal", err)
	}
}
