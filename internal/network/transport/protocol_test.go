package transport

import (
	"bufio"
	"encoding/hex"
	"net"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// admitted says for each release of testdata/handshakes.txt whether this one works with it.
var admitted = map[string]bool{"0.2.0": false, "0.5.0": false, "0.7.0": false, "0.8.0": false, "0.10.0": false, "0.11.0": true}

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
	h := &wire.Hello{Role: wire.RoleClient}
	h.StateProtocol()
	return h
}

// replyTo sends a server a frame on a new connection, and returns its reply.
func replyTo(t *testing.T, s *testServer, frame []byte) *wire.HelloReply {
	t.Helper()
	nc, err := net.Dial("tcp", s.Addr())
	require.NoError(t, err)
	defer nc.Close()
	_, err = nc.Write(frame)
	require.NoError(t, err)
	reply, err := expect[*wire.HelloReply](bufio.NewReader(nc))
	require.NoError(t, err)
	return reply
}

// replayServer returns the address of a server that answers every Hello with a frame, and the Hellos.
func replayServer(t *testing.T, frame []byte) (string, <-chan *wire.Hello) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	hellos := make(chan *wire.Hello, 1)
	var wg sync.WaitGroup
	wg.Go(func() {
		for nc, err := l.Accept(); err == nil; nc, err = l.Accept() {
			h, _ := expect[*wire.Hello](bufio.NewReader(nc))
			select {
			case hellos <- h:
			default:
			}
			_, _ = nc.Write(frame) // the dialler reports a failure
			nc.Close()
		}
	})
	t.Cleanup(wg.Wait)
	t.Cleanup(func() { l.Close() })
	return l.Addr().String(), hellos
}

func TestOldClientsAreRefused(t *testing.T) {
	for release, ok := range admitted {
		t.Run(release, func(t *testing.T) {
			s := start(t, 1, nil)
			reply := replyTo(t, s, recorded(t, release, "client"))
			if ok {
				require.Empty(t, reply.Refuse)
				return
			}
			require.Contains(t, reply.Refuse, "upgrade it")
			require.Equal(t, release == "0.2.0", reply.Legacy, "0.2.0 reads only frames of version 7")
			s.log.await(t, `msg="connection refused" remote=127.0.0.1:`)
		})
	}
}

func TestOldServersAreRefused(t *testing.T) {
	for release, ok := range admitted {
		t.Run(release, func(t *testing.T) {
			addr, _ := replayServer(t, recorded(t, release, "server"))
			c, _, err := Dial(t.Context(), addr, wire.Hello{})
			if ok {
				require.NoError(t, err)
				c.Close()
				return
			}
			require.ErrorIs(t, err, ErrOldServer)

			// A server does not link to it either, and logs why.
			s := start(t, 2, func(o *Options) { o.Peers = []shard.Server{{ID: 1, Addr: addr}} })
			s.log.await(t, ErrOldServer.Error())
		})
	}
}

func TestOldPeersAreRefused(t *testing.T) {
	for release, ok := range admitted {
		reply := replyTo(t, start(t, 2, nil), recorded(t, release, "peer"))
		require.Equal(t, !ok, strings.Contains(reply.Refuse, "upgrade it"), "%s: %s", release, reply.Refuse)
	}
}
