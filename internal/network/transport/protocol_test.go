package transport

import (
	"bufio"
	"encoding/hex"
	"io"
	"net"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// refused are the releases of testdata/handshakes.txt with which this one does not work.
var refused = []string{"0.2.0", "0.5.0", "0.7.0", "0.8.0", "0.10.0"}

// recorded returns the first frame of a release's client, peer or server.
func recorded(t *testing.T, release, side string) []byte {
	t.Helper()
	text, err := os.ReadFile("testdata/handshakes.txt")
	require.NoError(t, err)
	_, rest, found := strings.Cut(string(text), "\n"+release+" "+side+" ")
	require.True(t, found)
	frame, err := hex.DecodeString(strings.Fields(rest)[0])
	require.NoError(t, err)
	return frame
}

// clientHello returns the Hello of a current client, for tests that write frames themselves.
func clientHello() *wire.Hello {
	return &wire.Hello{Protocol: wire.CurrentProtocol, Role: wire.RoleClient}
}

// connectAndSend sends a server some bytes on a new connection.
func connectAndSend(t *testing.T, s *testServer, frames []byte) (net.Conn, *bufio.Reader) {
	t.Helper()
	nc, err := net.Dial("tcp", s.Addr())
	require.NoError(t, err)
	t.Cleanup(func() { nc.Close() })
	_, err = nc.Write(frames)
	require.NoError(t, err)
	return nc, bufio.NewReader(nc)
}

// listen serves connections one at a time, and returns its address.
func listen(t *testing.T, serve func(net.Conn)) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	var wg sync.WaitGroup
	wg.Go(func() {
		for nc, err := l.Accept(); err == nil; nc, err = l.Accept() {
			serve(nc)
			nc.Close()
		}
	})
	t.Cleanup(wg.Wait)
	t.Cleanup(func() { l.Close() })
	return l.Addr().String()
}

// tamper returns the address of a proxy for a server. It replaces the first frame of each connection
// by what edit returns, or hangs up if that is nil.
func tamper(t *testing.T, s *testServer, edit func(wire.Frame) []byte) string {
	return listen(t, func(nc net.Conn) {
		r := bufio.NewReader(nc)
		f, err := wire.NextFrame(r, handshakeBytes)
		if err != nil {
			return
		}
		hello := edit(f)
		if hello == nil {
			return
		}
		server, err := net.Dial("tcp", s.Addr())
		if err != nil {
			return
		}
		// The dialler reports any failure.
		var wg sync.WaitGroup
		wg.Go(func() {
			_, _ = io.Copy(nc, server)
			nc.Close()
		})
		_, _ = server.Write(hello)
		_, _ = io.Copy(server, r)
		server.Close()
		wg.Wait()
	})
}

// linkThrough starts server 2, and returns server 1, which reaches it through tamper.
func linkThrough(t *testing.T, edit func(wire.Frame) []byte) *testServer {
	two := start(t, 2, func(o *Options) { o.Peers = []shard.Server{{ID: 1, Addr: listen(t, func(net.Conn) {})}} })
	proxy := tamper(t, two, edit)
	return start(t, 1, func(o *Options) { o.Peers = []shard.Server{{ID: 2, Addr: proxy}} })
}

func TestOldClientsAreRefused(t *testing.T) {
	hellos := map[string][]byte{
		"a low number in a current frame": wire.Append(nil, &wire.Hello{Protocol: wire.MinProtocol - 1, Role: wire.RoleClient}),
		"the frame of 0.1.0":              wire.EndFrame(wire.BeginFrame(nil, 2, wire.TypeHello), 0),
	}
	for _, release := range refused {
		hellos["a client of "+release] = recorded(t, release, "client")
		hellos["a peer of "+release] = recorded(t, release, "peer")
	}
	for name, hello := range hellos {
		t.Run(name, func(t *testing.T) {
			s := start(t, 1, nil)
			_, r := connectAndSend(t, s, hello)
			reply, err := expect[*wire.HelloReply](r, current{})
			require.NoError(t, err)
			require.Contains(t, reply.Refuse, "upgrade it")
			s.log.await(t, `msg="connection refused" remote=127.0.0.1:`)
		})
	}
}

// A refusal would be final, but a later release tries an older dialect if the server hangs up.
func TestServerHangsUpOnANewerHello(t *testing.T) {
	_, r := connectAndSend(t, start(t, 1, nil), wire.EndFrame(wire.BeginFrame(nil, wire.Version+1, wire.TypeHello), 0))
	_, err := r.ReadByte()
	require.ErrorIs(t, err, io.EOF)
}

func TestProofsCoverTheProtocol(t *testing.T) {
	one := linkThrough(t, func(f wire.Frame) []byte {
		m, err := f.Message()
		if err != nil {
			return nil
		}
		m.(*wire.Hello).Protocol = wire.MinProtocol
		return wire.Append(nil, m)
	})
	one.log.await(t, "server 2 does not hold key 7")
}

// withField returns the frame of m with a field that this release does not know.
func withField(m wire.Message, tag byte) []byte {
	return wire.EndFrame(append(wire.Append(nil, m), tag, 1, 0, 0, 0, 1), 0)
}

func TestRequestWithAnUnknownFieldIsRefused(t *testing.T) {
	const skippable, required = 100, 100 + 128
	s := start(t, 1, nil)
	nc, r := connectAndSend(t, s, wire.Append(nil, clientHello()))
	_, err := expect[*wire.HelloReply](r, current{})
	require.NoError(t, err)
	second := &wire.StatusRequest{Request: 2}
	_, err = nc.Write(append(withField(&wire.StatusRequest{Request: 1}, required), withField(second, skippable)...))
	require.NoError(t, err)

	// Only the second request is served, so the connection is still usable.
	require.Equal(t, second, s.in.next(t).m)

	// The first may succeed on another server.
	reply, err := expect[*wire.Reply](r, current{})
	require.NoError(t, err)
	require.EqualValues(t, 1, reply.Request)
	require.Equal(t, wire.StatusNotReady, reply.Status)
	require.Equal(t, wire.CodeUnknownField, reply.Code)
}
