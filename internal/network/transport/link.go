package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// The back-off between attempts to reach a peer doubles from backoffMin to backoffMax. A connection
// that lasts less than backoffMax counts as a failed attempt, so a peer that closes every
// connection at once is not dialled in a tight loop.
const (
	backoffMin = 20 * time.Millisecond
	backoffMax = time.Second
)

// Values of the log attribute "event", which identifies a kind of log line independently of its
// wording.
const (
	EventPeerUp   = "peer_up"
	EventPeerDown = "peer_down"
)

// A link sends messages to one other server, and redials whenever its connection breaks. Messages
// are dropped while it is disconnected, which is safe because Raft and the commit protocol
// retransmit.
type link struct {
	s     *Server
	to    shard.ServerID
	addrs atomic.Pointer[[]string] // tried in rotation; never empty
	stop  context.CancelFunc
	conn  atomic.Pointer[Conn] // nil while disconnected
	// planned is set while the other server belongs to a split that this cluster has planned but
	// not yet logged.
	planned atomic.Bool
	failure atomic.Pointer[error] // of the last attempt to connect; nil if it succeeded
	// down describes the latest downtime, which has ended if conn is set. It is nil before the
	// first failure.
	down atomic.Pointer[downtime]
	// topology is the configuration that the other server sent in its last successful handshake.
	topology atomic.Pointer[shard.Topology]
}

// PeerTopology returns the bank's original clusters, as another server reported them in its last
// successful handshake, or nil if there has been none.
func (s *Server) PeerTopology(id shard.ServerID) *shard.Topology {
	if l := s.peers.link(id); l != nil {
		return l.topology.Load()
	}
	return nil
}

// splitBytes bounds the total size of the Raft messages that share a frame.
const splitBytes = wire.MaxFrameBytes / 2

// split divides m into messages that each fit a frame. Only a wire.Raft is ever divided: it bundles
// the Raft messages of one turn, which together may exceed the limit.
func split(m wire.Message) []wire.Message {
	r, ok := m.(*wire.Raft)
	if !ok {
		return []wire.Message{m}
	}
	var out []wire.Message
	from, size := 0, 0
	for i := range r.Messages {
		if size += r.Size(i); size > splitBytes && i > from {
			out = append(out, r.Slice(from, i))
			from, size = i, r.Size(i)
		}
	}
	if from == 0 {
		return []wire.Message{m}
	}
	return append(out, r.Slice(from, len(r.Messages)))
}

// sendAll queues messages in order. It returns the connection to flush, or nil.
func (l *link) sendAll(ms []wire.Message) (c *Conn) {
	for _, m := range ms {
		if touched := l.send(m); touched != nil {
			c = touched
		}
	}
	return c
}

// send queues m and returns the connection to flush. If the link is down or cannot queue m, it
// drops m and returns nil.
func (l *link) send(m wire.Message) *Conn {
	c := l.conn.Load()
	if c == nil {
		return nil
	}
	if err := c.queue(m); err != nil {
		if !errors.Is(err, ErrClosed) {
			l.s.o.Logger.Debug("message to peer dropped", "peer", l.to, "err", err)
		}
		return nil
	}
	return c
}

// sever sends the first half of m's frame and then closes the connection, if there is one. It is
// used for fault injection.
func (l *link) sever(m wire.Message) {
	if c := l.conn.Load(); c != nil {
		frame := c.dialect.Append(nil, m)
		c.sever(frame[:len(frame)/2])
	}
}

// run keeps the link connected until ctx ends.
func (l *link) run(ctx context.Context) {
	backoff := backoffMin
	lastErr := map[string]string{} // by address
	for attempt := 0; ; attempt++ {
		addrs, started := *l.addrs.Load(), time.Now()
		addr := addrs[attempt%len(addrs)]
		lasted, err := l.runOnce(ctx, addr)
		cause, worked := causeOf(err), lasted >= backoffMax
		l.noteDown(addr, cause, started, worked && ctx.Err() == nil)
		l.conn.Store(nil)
		if ctx.Err() != nil {
			return
		}
		if time.Since(started) >= backoffMax {
			backoff = backoffMin
		}
		if worked {
			clear(lastErr)
		}
		// Log only when the cause changes, not on every attempt.
		if cause != lastErr[addr] {
			lastErr[addr] = cause
			l.s.o.Logger.Info("no connection to peer", "peer", l.to, "addr", addr, "err", err, "event", EventPeerDown)
		}
		select {
		case <-time.After(backoff):
		case <-ctx.Done():
			return
		}
		backoff = min(2*backoff, backoffMax)
	}
}

// runOnce dials addr and blocks until the connection breaks without a replacement. It returns how
// long the link was up, and why that ended.
func (l *link) runOnce(ctx context.Context, addr string) (lasted time.Duration, err error) {
	next, err := l.connect(ctx, addr)
	if err != nil {
		l.failure.Store(&err)
		return 0, err
	}
	l.failure.Store(nil)
	connected := time.Now()
	for {
		next, err = l.use(ctx, addr, next)
		if next == nil {
			return time.Since(connected), err
		}
		l.s.o.Logger.Warn("connection to peer hung, and was replaced", "peer", l.to, "addr", addr)
	}
}

// use sends the link's messages over one connection until that ends. It returns the replacement of
// a connection that has hung, and otherwise nil and the reason for the end.
func (l *link) use(ctx context.Context, addr string, g *greeting) (replacement *greeting, err error) {
	c := g.newConn(l.s.o.QueueBytes)
	c.delay = l.s.delay
	defer afterFunc(ctx, func() { c.Close() })()
	go c.writeAndWatch()
	c.ping() // before any backlog, because the other server sends no pong until it has seen a ping
	l.conn.Store(c)
	l.s.o.Logger.Info("connected to peer", "peer", l.to, "addr", addr, "event", EventPeerUp)
	var guard sync.WaitGroup
	guard.Go(func() { replacement = l.guard(c, addr) })
	// The other server sends only pongs on this connection, so Receive waits for it to break.
	m, err := c.Receive()
	if err == nil {
		err = fmt.Errorf("server %s sent a %s message on a link it accepted", l.to, wire.TypeOf(m))
	}
	if ctx.Err() == nil {
		c.closeWithin(0)
	} else {
		// Flush here too. ctx.Err is set before the AfterFunc above starts, so returning now could
		// cancel that function before it has closed c.
		c.Close()
	}
	guard.Wait()
	return replacement, err
}

// guard returns when c is closed: with a new connection to addr if c has hung, and otherwise nil.
func (l *link) guard(c *Conn, addr string) *greeting {
	var next *greeting
	replaced := c.Guard(func(ctx context.Context) (discard func()) {
		var err error
		if next, err = l.connect(ctx, addr); err != nil {
			return nil
		}
		return func() { next.nc.Close() }
	}, func(bool) {})
	if !replaced {
		return nil
	}
	return next
}

// connect dials addr and performs the handshake, in which both sides prove their key.
func (l *link) connect(ctx context.Context, addr string) (*greeting, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	ring := l.s.o.Keys
	h := &wire.Hello{Role: wire.RolePeer, Bank: ring.Bank, KeyID: ring.Keys[0].ID, Server: l.s.o.Server, Addr: l.s.ownAddr(), Nonce: nonce()}
	var config *tls.Config
	if l.s.o.Authority != nil {
		config = l.s.o.Authority.PeerTLS()
	}
	g, err := l.s.peerDialer().greet(ctx, addr, h, config)
	if err != nil {
		return nil, err
	}
	nc, reply := g.nc, g.reply
	// See Options.Topology for why this check skips servers of the same cluster.
	if what := l.s.founding.Load().Difference(l.to, &reply.Topology); what != "" && reply.Shard != l.s.o.Shard {
		nc.Close()
		return nil, fmt.Errorf("the configurations differ: %s", what)
	}
	nc.SetDeadline(time.Now().Add(handshakeTimeout))
	if err := g.dialPeer(ring, l.to, h); err != nil {
		nc.Close()
		return nil, err
	}
	nc.SetDeadline(time.Time{})
	l.topology.Store(&reply.Topology)
	l.s.notePeerTable(&reply.Table)
	return g, nil
}
