package transport

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"reflect"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/network/resolver"
)

// wait is the timeout for everything that a test waits for. Only a failing test reaches it.
const wait = 10 * time.Second

var testKeys = &txn.KeyRing{Bank: txn.BankID{1}, Keys: []txn.Key{{ID: 7, Secret: [32]byte{1, 2, 3}}}}

type arrival struct {
	peer   shard.ServerID
	conn   uint64
	token  string
	m      wire.Message
	closed bool
}

// recorder is a Handler that hands everything to the test.
type recorder chan arrival

func (r recorder) Peer(from shard.ServerID, m wire.Message) { r <- arrival{peer: from, m: m} }
func (r recorder) Client(conn uint64, token string, m wire.Message) {
	r <- arrival{conn: conn, token: token, m: m}
}
func (r recorder) ClientClosed(conn uint64) { r <- arrival{conn: conn, closed: true} }

func (r recorder) next(t *testing.T) arrival {
	t.Helper()
	select {
	case a := <-r:
		return a
	case <-time.After(wait):
		t.Fatal("nothing arrived")
		panic("unreachable")
	}
}

// logBuffer collects what a server logs.
type logBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
	ch chan struct{} // a line was written
}

func (l *logBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.b.Write(p)
	select {
	case l.ch <- struct{}{}:
	default:
	}
	return len(p), nil
}

// await waits until the log contains text.
func (l *logBuffer) await(t *testing.T, text string) {
	t.Helper()
	deadline := time.After(wait)
	for {
		l.mu.Lock()
		s := l.b.String()
		l.mu.Unlock()
		if strings.Contains(s, text) {
			return
		}
		select {
		case <-l.ch:
		case <-deadline:
			t.Fatalf("the log has no %q:\n%s", text, s)
		}
	}
}

type testServer struct {
	*Server
	in  recorder
	log *logBuffer
}

// start runs server id on a free port, with change applied to its options.
func start(t *testing.T, id shard.ServerID, change func(*Options)) *testServer {
	t.Helper()
	ts := &testServer{in: make(recorder, 1<<16), log: &logBuffer{ch: make(chan struct{}, 1)}}
	o := Options{
		Server: id, Shard: 1, Keys: testKeys, Listen: "127.0.0.1:0", AllowFaults: true,
		Logger: slog.New(slog.NewTextHandler(ts.log, &slog.HandlerOptions{Level: slog.LevelDebug})),
	}
	if underTLS {
		o.Authority = keys.New(testKeys)
	}
	if change != nil {
		change(&o)
	}
	s, err := Listen(o)
	require.NoError(t, err)
	ts.Server = s
	t.Cleanup(s.Close)
	s.Serve(ts.in)
	return ts
}

// pair starts servers 1 and 2. Server 1 can dial server 2, but server 2 has an unreachable address
// for server 1. change modifies the options of server 1; if it is nil, pair waits until the link is
// up.
func pair(t *testing.T, change func(*Options)) (*testServer, *testServer) {
	two := start(t, 2, func(o *Options) { o.Peers = []shard.Server{{ID: 1, Addr: "127.0.0.1:1"}} })
	one := start(t, 1, func(o *Options) {
		o.Peers = []shard.Server{{ID: 1, Addr: "self"}, {ID: 2, Addr: two.Addr()}}
		if change != nil {
			change(o)
		}
	})
	if change == nil {
		one.log.await(t, `msg="connected to peer" peer=2`)
	}
	return one, two
}

func probe(n uint64) wire.Message { return &wire.Probe{Shard: 1, Server: 1, Term: n} }

func toPeer(id shard.ServerID, ms ...wire.Message) (es []Envelope) {
	for _, m := range ms {
		es = append(es, Envelope{Server: id, Message: m})
	}
	return es
}

func TestPeersKeepOrder(t *testing.T) {
	one, two := pair(t, nil)
	const n = 1000
	for i := range uint64(n) {
		one.Send(toPeer(2, probe(2*i), probe(2*i+1))...)
	}
	for i := range uint64(2 * n) {
		a := two.in.next(t)
		require.Equal(t, shard.ServerID(1), a.peer, "message %d", i)
		require.Equal(t, probe(i), a.m, "message %d", i)
	}
	// Unknown destinations are dropped.
	one.Send(toPeer(9, probe(1))...)
	one.Send(Envelope{Conn: 99, Message: &wire.Reply{}})
	one.Send(toPeer(1, probe(1))...)
}

func TestRestartedPeerIsReconnected(t *testing.T) {
	one, two := pair(t, nil)
	one.Send(toPeer(2, probe(1))...)
	two.in.next(t)

	// Restart server 2 at the same address.
	addr := two.Addr()
	two.Close()
	one.log.await(t, "no connection to peer")
	again := start(t, 2, func(o *Options) {
		o.Listen = addr
		o.Peers = []shard.Server{{ID: 1, Addr: "127.0.0.1:1"}}
	})
	// Messages are dropped until the back-off ends.
	deadline := time.Now().Add(wait)
	for len(again.in) == 0 && time.Now().Before(deadline) {
		one.Send(toPeer(2, probe(2))...)
		select {
		case a := <-again.in:
			again.in <- a
		case <-time.After(5 * time.Millisecond):
		}
	}
	require.Equal(t, probe(2), again.in.next(t).m)
}

func TestMismatchedPeersAreRefused(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*Options)
		want   string
	}{
		{"another bank", func(o *Options) { o.Keys = &txn.KeyRing{Bank: txn.BankID{2}, Keys: testKeys.Keys} },
			"server 2 belongs to bank 01000000000000000000000000000000, server 1 to bank 02"},
		{"another key id", func(o *Options) { o.Keys = &txn.KeyRing{Bank: testKeys.Bank, Keys: []txn.Key{{ID: 8}}} },
			"server 2 does not have key 8 of server 1"},
		{"another secret", func(o *Options) { o.Keys = &txn.KeyRing{Bank: testKeys.Bank, Keys: []txn.Key{{ID: 7}}} },
			"server 2 does not hold key 7"},
		{"not in the configuration", func(o *Options) { o.Server = 3 },
			"the configuration of server 2 does not list server 3 as a peer"},
		{"another cluster with another configuration", func(o *Options) { o.Shard, o.Topology = 2, shard.Topology{OpeningBalance: 5} },
			"the configurations differ: opening balance: 5 here, 0 at server 2"},
		{"another server at the address", func(o *Options) { o.Peers[1].ID = 5 },
			"server 2 answers at the address that the configuration gives to server 5"},
	} {
		t.Run(c.name, func(t *testing.T) {
			one, two := pair(t, c.change)
			one.Send(append(toPeer(2, probe(1)), toPeer(5, probe(1))...)...)
			one.log.await(t, c.want)
			require.Empty(t, two.in, "a message came through")
		})
	}
}

// rawPeer connects as server 1, and performs the peer handshake manually with the given key.
func rawPeer(t *testing.T, addr string, key *txn.Key) net.Conn {
	t.Helper()
	h := &wire.Hello{Role: wire.RolePeer, Bank: testKeys.Bank, KeyID: 7, Server: 1, Nonce: nonce()}
	ctx, cancel := context.WithTimeout(t.Context(), wait)
	defer cancel()
	var config *tls.Config
	if underTLS {
		config = keys.New(testKeys).PeerTLS()
	}
	g, err := TCP(resolver.New(nil)).greet(ctx, addr, h, config)
	require.NoError(t, err)
	nc, reply := g.nc, g.reply
	t.Cleanup(func() { nc.Close() })
	nc.SetDeadline(time.Now().Add(wait))
	send(t, nc, &wire.Proof{MAC: proof(key, dialContext, g.dialect.Signed(h, reply))})
	return nc
}

func send(t *testing.T, w io.Writer, ms ...wire.Message) {
	t.Helper()
	for _, m := range ms {
		_, err := w.Write(wire.Append(nil, m))
		require.NoError(t, err)
	}
}

// wantClosed checks that the other side has closed the connection, whatever it sent before.
func wantClosed(t *testing.T, nc net.Conn) {
	t.Helper()
	nc.SetReadDeadline(time.Now().Add(wait))
	_, err := io.Copy(io.Discard, nc)
	if timeout, ok := errors.AsType[net.Error](err); ok {
		require.False(t, timeout.Timeout(), "the connection is still open")
	}
}

func TestPeerWithoutTheKeyIsRefused(t *testing.T) {
	_, two := pair(t, nil)
	wantClosed(t, rawPeer(t, two.Addr(), &txn.Key{ID: 7}))
	two.log.await(t, "server 1 does not hold key 7")
}

func TestPeerMaySendPeersMessagesOnly(t *testing.T) {
	_, two := pair(t, nil)
	nc := rawPeer(t, two.Addr(), &testKeys.Keys[0])
	send(t, nc, probe(1), &wire.TransferRequest{})
	two.in.next(t)
	wantClosed(t, nc)
	two.log.await(t, "a server may not send a transfer message")
}

func dialClient(t *testing.T, s *testServer) *Conn {
	t.Helper()
	h := wire.Hello{}
	if underTLS {
		h.Token = token(t, keys.New(testKeys), keys.Accounts|keys.Operate, time.Hour)
	}
	c, reply, err := Dial(t.Context(), s.Addr(), h)
	require.NoError(t, err)
	require.Equal(t, s.o.Server, reply.Server)
	require.Equal(t, shard.ID(1), reply.Shard)
	require.Equal(t, shard.Version(1), reply.Placement)
	require.Equal(t, testKeys.Bank, reply.Bank)
	t.Cleanup(func() { c.Close() })
	return c
}

func TestClientAsksAndIsAnswered(t *testing.T) {
	s := start(t, 1, nil)
	c := dialClient(t, s)
	ask := &wire.AdminRequest{Request: 3, Shard: 1, Kind: wire.AdminStatus}
	require.NoError(t, c.Send(ask))
	a := s.in.next(t)
	require.Equal(t, ask, a.m)
	answer := &wire.Reply{Request: 3, Status: wire.StatusOK, Body: []byte("{}")}
	s.Send(Envelope{Conn: a.conn, Message: answer})
	m, err := c.Receive()
	require.NoError(t, err)
	require.Equal(t, answer, m)

	// A reply that is too large for a frame is replaced by an error.
	s.Send(Envelope{Conn: a.conn, Message: &wire.Reply{Request: 3, Body: make([]byte, wire.MaxFrameBytes)}})
	m, err = c.Receive()
	require.NoError(t, err)
	require.Equal(t, wire.StatusBadRequest, m.(*wire.Reply).Status)

	// The server is told when the client leaves.
	c.Close()
	a = s.in.next(t)
	require.True(t, a.closed, "got %+v, want the end of the connection", a)
	require.ErrorIs(t, c.Send(ask), ErrClosed, "send after close")
}

func TestCloseSendsWhatIsQueued(t *testing.T) {
	s := start(t, 1, nil)
	c := dialClient(t, s)
	const n = 100
	for range n {
		require.NoError(t, c.Send(&wire.FinishRequest{}))
	}
	c.Close()
	for range n {
		require.False(t, s.in.next(t).closed, "closed before the last message")
	}
}

func TestProtocolViolationsCloseTheConnection(t *testing.T) {
	hello := wire.Append(nil, clientHello())
	damaged := wire.Append(nil, &wire.StatusRequest{})
	damaged[len(damaged)-1] ^= 1
	for _, c := range []struct {
		name  string
		input []byte
		want  string // in the server's log
	}{
		{"garbage for hello", bytes.Repeat([]byte("x"), 1000), "too large"},
		{"request before hello", wire.Append(nil, &wire.StatusRequest{}), "expected hello"},
		{"large hello", append([]byte{0, 0, 4, 0}, make([]byte, 10)...), "too large"},
		{"unknown role", wire.Append(nil, &wire.Hello{Protocol: wire.CurrentProtocol, Role: 3}), "unknown role 3"},
		{"damaged frame", append(bytes.Clone(hello), damaged...), "checksum"},
		{"oversize frame", append(bytes.Clone(hello), 0xff, 0xff, 0xff, 0, 0, 0, 0, 0), "too large"},
		{"raft message", wire.Append(bytes.Clone(hello), &wire.Raft{}), "a client may not send a raft message"},
		{"probe", wire.Append(bytes.Clone(hello), probe(1)), "a client may not send a probe message"},
		{"reply", wire.Append(bytes.Clone(hello), &wire.Reply{}), "a client may not send a reply message"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := start(t, 1, nil)
			nc, err := net.Dial("tcp", s.Addr())
			require.NoError(t, err)
			defer nc.Close()
			_, err = nc.Write(c.input)
			require.NoError(t, err)
			wantClosed(t, nc)
			s.log.await(t, c.want)
			for len(s.in) > 0 {
				a := <-s.in
				require.True(t, a.closed, "a message came through: %+v", a.m)
			}
		})
	}
}

func TestClientThatDoesNotReadIsDisconnected(t *testing.T) {
	s := start(t, 1, func(o *Options) { o.QueueBytes = 1 << 20 })
	c := dialClient(t, s)
	require.NoError(t, c.Send(&wire.StatusRequest{}))
	conn := s.in.next(t).conn
	reply := &wire.Reply{Body: make([]byte, 256<<10)}
	// Send far more than the queue and the kernel's buffers can hold together.
	for range 1000 {
		s.Send(Envelope{Conn: conn, Message: reply})
	}
	a := s.in.next(t)
	require.True(t, a.closed, "got %+v, want the end of the connection", a)
	s.log.await(t, "client disconnected")
}

func TestClientQueueIsBounded(t *testing.T) {
	near, far := net.Pipe() // the far end is never read
	defer far.Close()
	c := newConn(near, bufio.NewReader(near), 1000)
	go c.writeLoop()
	m := &wire.AdminRequest{Body: make([]byte, 600)}
	var err error
	for range 10 {
		if err = c.Send(m); err != nil {
			break
		}
	}
	require.ErrorIs(t, err, ErrQueueFull)
	require.ErrorIs(t, c.Send(&wire.AdminRequest{Body: make([]byte, wire.MaxFrameBytes)}), wire.ErrTooLarge)
	c.closeWithin(0)
}

// When all client slots are taken, a new client evicts one that has only sent its hello. Clients
// that have made a request, or are waiting for a reply, stay connected.
func TestIdleClientsAreEvictedFirst(t *testing.T) {
	s := start(t, 1, func(o *Options) { o.MaxClients = 4 })

	// enter connects a client, and waits until the server has registered it.
	enter := func() *Conn {
		t.Helper()
		s.mu.Lock()
		before := s.lastConn
		s.mu.Unlock()
		c := dialClient(t, s)
		for deadline := time.Now().Add(wait); time.Now().Before(deadline); runtime.Gosched() {
			s.mu.Lock()
			now := s.lastConn
			s.mu.Unlock()
			if now > before {
				return c
			}
		}
		t.Fatal("a client does not get through its handshake")
		return nil
	}
	ask := func(c *Conn) uint64 {
		t.Helper()
		require.NoError(t, c.Send(&wire.StatusRequest{Request: 1}))
		for {
			if got := s.in.next(t); got.m != nil {
				return got.conn
			}
		}
	}

	// Of four clients, one waits for a reply, one has had a reply, and two are silent.
	waits, asked := enter(), enter()
	ask(waits)
	s.Send(Envelope{Conn: ask(asked), Message: &wire.Reply{Request: 1, Status: wire.StatusOK}})
	_, err := asked.Receive()
	require.NoError(t, err)
	silent := []*Conn{enter(), enter()}

	// Each newcomer evicts the oldest silent client.
	for i := range 6 {
		silent = append(silent, enter())
		silent[i].nc.SetReadDeadline(time.Now().Add(wait))
		_, err := silent[i].Receive()
		require.Error(t, err, "silent client %d keeps its place", i)
		require.NotErrorIs(t, err, os.ErrDeadlineExceeded, "silent client %d keeps its place", i)
	}

	// The two active clients are still connected.
	ask(waits)
	ask(asked)
	require.Equal(t, uint64(6), s.Displaced())
}

func TestFaultsBlockDropAndDelayMessages(t *testing.T) {
	one, two := pair(t, nil)
	set := func(s *testServer, f Faults) {
		t.Helper()
		require.NoError(t, s.SetFaults(f))
	}

	// The first probe is blocked and the second is dropped. The third arrives late.
	set(one, Faults{Block: []shard.ServerID{2}})
	one.Send(toPeer(2, probe(1))...)
	set(one, Faults{DropPercent: 100})
	one.Send(toPeer(2, probe(2))...)
	set(one, Faults{DelayMs: 30})
	before := time.Now()
	one.Send(toPeer(2, probe(3))...)
	require.Equal(t, probe(3), two.in.next(t).m)
	require.GreaterOrEqual(t, time.Since(before), 30*time.Millisecond)

	// The receiving side blocks too.
	set(one, Faults{})
	set(two, Faults{Block: []shard.ServerID{1}})
	one.Send(toPeer(2, probe(5))...)
	nc := rawPeer(t, two.Addr(), &testKeys.Keys[0])
	// A peer may not send the second message, so the server closes the link. That proves that it
	// has read the probe.
	send(t, nc, probe(6), &wire.TransferRequest{})
	wantClosed(t, nc)
	require.Empty(t, two.in, "a blocked message came through")

	// Faults must be valid, and allowed by the server's options.
	require.Error(t, one.SetFaults(Faults{DropPercent: 101}), "a drop rate of 101 percent was accepted")
	err := start(t, 3, func(o *Options) { o.AllowFaults = false }).SetFaults(Faults{})
	require.ErrorIs(t, err, ErrFaultsForbidden, "without AllowFaults")
}

// BlockIn and BlockOut each affect only their own direction. DuplicatePercent delivers frames
// twice.
func TestFaultsBlockOneDirectionAndDuplicate(t *testing.T) {
	one, two := pair(t, nil)
	set := func(s *testServer, f Faults) {
		t.Helper()
		require.NoError(t, s.SetFaults(f))
	}
	set(one, Faults{BlockIn: []shard.ServerID{2}, DuplicatePercent: 100}) // blocks only the opposite direction
	one.Send(toPeer(2, probe(3))...)
	for range 2 {
		require.Equal(t, probe(3), two.in.next(t).m, "twice")
	}

	// BlockOut stops the fourth probe at its sender, but not the fifth at its receiver.
	set(one, Faults{BlockOut: []shard.ServerID{2}})
	one.Send(toPeer(2, probe(4))...)
	set(two, Faults{BlockOut: []shard.ServerID{1}})
	set(one, Faults{})
	one.Send(toPeer(2, probe(5))...)
	require.Equal(t, probe(5), two.in.next(t).m)

	// BlockIn stops a probe at its receiver.
	set(two, Faults{BlockIn: []shard.ServerID{1}})
	nc := rawPeer(t, two.Addr(), &testKeys.Keys[0])
	// A peer may not send the second message, so the server closes the link. That proves that it
	// has read the probe.
	send(t, nc, probe(6), &wire.TransferRequest{})
	wantClosed(t, nc)
	require.Empty(t, two.in, "a blocked message came through")
}

func TestSeverEndsAConnectionMidFrame(t *testing.T) {
	here, there := net.Pipe()
	c := newConn(here, bufio.NewReader(here), 1<<20)
	require.NoError(t, c.queue(probe(1)))
	frame := wire.Append(nil, probe(2))
	c.sever(frame[:len(frame)/2])
	go c.writeLoop()

	// The reader gets the first frame, half of the second, and then the end.
	r := bufio.NewReader(there)
	m, err := wire.ReadFrame(r)
	require.NoError(t, err)
	require.Equal(t, probe(1), m)
	_, err = wire.ReadFrame(r)
	require.ErrorIs(t, err, wire.ErrTruncated)
	require.ErrorIs(t, c.Send(probe(3)), ErrClosed, "afterwards")
}

// Half of all sends reset the link between two servers. Messages must still get through.
func TestResetLinksReconnect(t *testing.T) {
	one, two := pair(t, nil)
	require.NoError(t, one.SetFaults(Faults{ResetPercent: 50}))
	arrived := 0
	for n := range uint64(500) {
		one.Send(toPeer(2, probe(n))...)
		select {
		case <-two.in:
			if arrived++; arrived == 3 {
				return
			}
		case <-time.After(20 * time.Millisecond):
		}
	}
	t.Fatalf("%d of 500 messages arrived", arrived)
}

func TestPortInUse(t *testing.T) {
	s := start(t, 1, nil)
	_, err := Listen(Options{Listen: s.Addr(), Keys: testKeys, Logger: slog.New(slog.DiscardHandler)})
	require.ErrorIs(t, err, ErrPortInUse)
	require.ErrorContains(t, err, s.Addr())
	_, err = Listen(Options{Listen: "192.0.2.1:0", Keys: testKeys, Logger: slog.New(slog.DiscardHandler)}) // not a local address
	require.ErrorIs(t, err, ErrListen)
}

func TestLargeRaftBatchIsSplitIntoFrames(t *testing.T) {
	large := &wire.Raft{Shard: 1, From: 2, To: 3}
	for i := range 6 {
		large.Messages = append(large.Messages, bytes.Repeat([]byte{byte(i)}, wire.MaxFrameBytes/5))
	}
	var got [][]byte
	for _, m := range split(large) {
		require.LessOrEqual(t, len(wire.Append(nil, m)), wire.MaxFrameBytes)
		got = append(got, m.(*wire.Raft).Messages...)
	}
	require.True(t, reflect.DeepEqual(large.Messages, got), "parts do not make the whole")

	// A small message is left as it is.
	small := &wire.Raft{Messages: large.Messages[:1]}
	require.Len(t, split(small), 1)
	require.Same(t, small, split(small)[0])
}
