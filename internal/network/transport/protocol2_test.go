package transport

import (
	"bufio"
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/protocol2"
)

// releasedServer returns the address of a server that handles a Hello as a release does.
func releasedServer(t *testing.T, release string) string {
	reply := recorded(t, release, "server")
	return listen(t, func(nc net.Conn) {
		if _, err := expect[*wire.Hello](bufio.NewReader(nc), laxProtocol2{}); err == nil {
			_, _ = nc.Write(reply) // the dialler reports a failure
		}
	})
}

// laxProtocol2 accepts a Hello that states a later protocol, as 0.11.0 does.
type laxProtocol2 struct{ protocol2.Dialect }

func (d laxProtocol2) Decode(f wire.Frame, dialler wire.Role) (wire.Message, error) {
	m, err := d.Dialect.Decode(f, dialler)
	if err == protocol2.ErrDowngraded {
		return m, nil
	}
	return m, err
}

func TestOldServersAreRefused(t *testing.T) {
	for _, release := range refused {
		t.Run(release, func(t *testing.T) {
			addr := releasedServer(t, release)
			_, _, err := Dial(t.Context(), addr, wire.Hello{})
			require.ErrorIs(t, err, ErrOldServer)

			// A server does not link to it either, and logs why.
			s := start(t, 2, func(o *Options) { o.Peers = []shard.Server{{ID: 1, Addr: addr}} })
			s.log.await(t, ErrOldServer.Error())
		})
	}
}

func TestClientFallsBackForTheLastRelease(t *testing.T) {
	c, reply, err := Dial(t.Context(), releasedServer(t, "0.11.0"), wire.Hello{})
	require.NoError(t, err)
	defer c.Close()
	require.Equal(t, wire.MinProtocol, reply.Protocol)
	require.Equal(t, protocol2.Dialect{}, c.dialect)
}

func TestClientOfTheLastReleaseIsAnsweredInItsDialect(t *testing.T) {
	old := protocol2.Dialect{}
	s := start(t, 1, nil)
	request := &wire.CancelRequest{Request: 4}
	_, r := connectAndSend(t, s, old.Append(recorded(t, "0.11.0", "client"), request))
	hello, err := expect[*wire.HelloReply](r, old)
	require.NoError(t, err)
	require.Empty(t, hello.Refuse)
	arrived := s.in.next(t)
	require.Equal(t, request, arrived.m)

	answer := &wire.Reply{Request: 4, Status: wire.StatusOK}
	s.Send(Envelope{Conn: arrived.conn, Message: answer})
	reply, err := expect[*wire.Reply](r, old)
	require.NoError(t, err)
	require.Equal(t, answer, reply)
}

// downgrade cuts every connection of the current dialect, and edits the Hello of the others.
func downgrade(edit func(*wire.Hello)) func(wire.Frame) []byte {
	return func(f wire.Frame) []byte {
		h, err := decodeAs[*wire.Hello](f, laxProtocol2{})
		if err != nil {
			return nil
		}
		edit(h)
		return protocol2.Dialect{}.Append(nil, h)
	}
}

func TestDowngradedHandshakeFails(t *testing.T) {
	// The server notices that the client knows a later protocol.
	s := start(t, 1, nil)
	c, _, err := Dial(t.Context(), tamper(t, s, downgrade(func(*wire.Hello) {})), wire.Hello{})
	if err == nil {
		c.Close() // or the proxy would keep the failed test from ending
	}
	require.Error(t, err)
	require.NotErrorIs(t, err, ErrRefused, "the client must try again")
	s.log.await(t, protocol2.ErrDowngraded.Error())

	// If the number is lowered too, a peer's proof fails.
	one := linkThrough(t, downgrade(func(h *wire.Hello) { h.Protocol = wire.MinProtocol }))
	one.log.await(t, "server 2 does not hold key 7")
}
