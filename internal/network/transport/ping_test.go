package transport

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/lab/fixtures/memnet"
)

// The nodes of these tests. The servers dial each other.
const (
	sender     memnet.Node = 1
	receiver   memnet.Node = 2
	clientNode memnet.Node = 101
)

// pass lets time pass on the bubble's clock.
func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

// A linked is two servers on a network in memory.
type linked struct {
	*memnet.Network
	one, two *testServer
}

// withLinked runs a test in a bubble, once both links are up.
func withLinked(t *testing.T, test func(t *testing.T, n linked)) {
	synctest.Test(t, func(t *testing.T) {
		n := linked{Network: memnet.New()}
		t.Cleanup(func() {
			n.Kill(receiver)
			n.Kill(sender)
			pass(time.Minute)
		})
		startOn := func(node memnet.Node) *testServer {
			return start(t, shard.ServerID(node), func(o *Options) {
				o.Listener = n.Start(node)
				o.Peers = []shard.Server{{ID: 1, Addr: sender.Addr()}, {ID: 2, Addr: receiver.Addr()}}
			})
		}
		n.one, n.two = startOn(sender), startOn(receiver)
		pass(time.Second)
		test(t, n)
	})
}

// from returns the open connections that a node has dialled.
func (n linked) from(node memnet.Node) (conns []*memnet.Conn) {
	for _, c := range n.Open() {
		if c.From == node {
			conns = append(conns, c)
		}
	}
	return conns
}

// guardedClient connects a client to the receiver. The channel gets the result of Guard.
func (n linked) guardedClient(t *testing.T) (*Conn, <-chan bool) {
	dial := Dialer(n.Start(clientNode).Connect)
	c, _, err := dial.Dial(t.Context(), receiver.Addr(), wire.Hello{})
	require.NoError(t, err)
	t.Cleanup(func() { n.Kill(clientNode) })
	replaced := make(chan bool, 1)
	go func() {
		replaced <- c.Guard(func(ctx context.Context) func() {
			next, _, err := dial.Dial(ctx, receiver.Addr(), wire.Hello{})
			if err != nil {
				return nil
			}
			next.Close()
			return func() {}
		}, func(bool) {})
	}()
	go func() {
		defer c.Close()
		for {
			if _, err := c.Receive(); err != nil {
				return
			}
		}
	}()
	synctest.Wait()
	return c, replaced
}

func TestIdleLinkThatHangsIsReplaced(t *testing.T) {
	for name, direction := range map[string]memnet.Direction{"messages": memnet.Forward, "pongs": memnet.Backward, "both": memnet.BothWays} {
		t.Run(name, func(t *testing.T) {
			withLinked(t, func(t *testing.T, n linked) {
				hung := n.from(sender)[0]
				hung.Hang(direction)
				pass(3 * time.Second)

				require.NotContains(t, n.Open(), hung)
				require.Len(t, n.from(sender), 1)
				n.one.Send(toPeer(2, probe(1))...)
				require.Equal(t, probe(1), n.two.in.next(t).m)
			})
		})
	}
}

func TestSuspectStaysOpenWithoutAReplacement(t *testing.T) {
	withLinked(t, func(t *testing.T, n linked) {
		suspect := n.from(sender)[0]
		n.Refuse(sender, receiver)
		suspect.Hang(memnet.BothWays)
		n.one.Send(toPeer(2, probe(1))...)
		pass(time.Minute)

		// Both servers report it.
		require.Len(t, n.one.Unreached(), 1)
		require.Equal(t, "no response", n.one.Unreached()[0].Cause)
		_, incoming := n.two.Directions(1)
		require.False(t, incoming)

		// When it recovers, no message is lost.
		suspect.Hang(0)
		pass(time.Second)
		require.Equal(t, probe(1), n.two.in.next(t).m)
		require.Empty(t, n.one.Unreached())
	})
}

// A cut holds back pongs and new handshakes alike, as a pause of the other process does.
func TestSuspectThatRecoversWithItsReplacementIsKept(t *testing.T) {
	withLinked(t, func(t *testing.T, n linked) {
		before := n.Open()
		n.Cut(receiver, sender)
		pass(4 * time.Second)
		n.Heal()
		pass(5 * time.Second)
		require.Equal(t, before, n.Open())
	})
}

func TestBacklogOnASlowNetworkIsNoHang(t *testing.T) {
	const (
		eightMbit = 1_000_000 // bytes per second
		frames    = 4         // each takes longer than suspectAfter
	)
	t.Run("link", func(t *testing.T) {
		withLinked(t, func(t *testing.T, n linked) {
			made := n.Made()
			n.Throttle(sender, receiver, eightMbit)
			for range frames {
				n.one.Send(toPeer(2, &wire.CheckpointPart{Data: make([]byte, 4*eightMbit)})...)
			}
			pass(20 * time.Second)
			require.Len(t, n.two.in, frames)
			require.Equal(t, made, n.Made())
		})
	})
	t.Run("replies", func(t *testing.T) {
		withLinked(t, func(t *testing.T, n linked) {
			c, _ := n.guardedClient(t)
			made := n.Made()
			n.Throttle(receiver, clientNode, eightMbit)
			require.NoError(t, c.Send(&wire.StatusRequest{}))
			conn := n.two.in.next(t).conn
			for range frames {
				n.two.Send(Envelope{Conn: conn, Message: &wire.Reply{Request: 1, Body: make([]byte, 4*eightMbit)}})
			}
			pass(20 * time.Second)
			require.Equal(t, made, n.Made())
		})
	})
}

func TestServerThatDoesNotReadIsNoHang(t *testing.T) {
	withLinked(t, func(t *testing.T, n linked) {
		// The handler blocks, as it does while the event loop is stalled.
		made := n.Made()
		for range cap(n.two.in) {
			n.two.in <- arrival{}
		}
		n.one.Send(toPeer(2, probe(1))...)
		pass(time.Minute)
		<-n.two.in
		require.Equal(t, made, n.Made())
	})
}

func TestKeepalivesDoNotHideLostRequests(t *testing.T) {
	withLinked(t, func(t *testing.T, n linked) {
		c, replaced := n.guardedClient(t)
		require.NoError(t, c.Send(&wire.StatusRequest{}))
		conn := n.two.in.next(t).conn

		// The server still works on that request, and gets no more.
		n.from(clientNode)[0].Hang(memnet.Forward)
		for range 40 {
			n.two.Send(Envelope{Conn: conn, Message: &wire.Reply{Status: wire.StatusOK}})
			pass(100 * time.Millisecond)
		}
		require.Len(t, replaced, 1)
		require.True(t, <-replaced)
	})
}

func TestPingsLeaveAClientIdle(t *testing.T) {
	withLinked(t, func(t *testing.T, n linked) {
		n.guardedClient(t)
		pass(time.Minute)
		n.two.mu.Lock()
		defer n.two.mu.Unlock()
		activity := &n.two.clients[1].activity
		require.Zero(t, activity.rank())
		require.GreaterOrEqual(t, time.Since(time.Unix(0, activity.last.Load())), time.Minute)
	})
}
