package transport

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// Back-off between attempts to reach a peer. A link that lasted less than backoffMax counts as a
// failed attempt, so that a peer which closes every link at once is not dialled in a loop.
const (
	backoffMin = 20 * time.Millisecond
	backoffMax = time.Second
)

// Values of the log attribute "event", which identifies a line whatever its message says.
const (
	EventPeerUp   = "peer_up"
	EventPeerDown = "peer_down"
)

// link is the connection to one other server. While there is none, messages are dropped: raft and the commit protocol
// repeat what matters.
type link struct {
	s     *Server
	to    shard.ServerID
	addrs atomic.Pointer[[]string] // dialled in turn
	stop  context.CancelFunc
	conn  atomic.Pointer[Conn] // nil: none
	// planned says that the other server waits for a split of this cluster.
	planned atomic.Bool
	failure atomic.Pointer[error] // of the last attempt to connect; nil if it succeeded
	// down is the latest downtime, which is over if conn is set. It is nil before the first failure.
	down atomic.Pointer[downtime]
	// topology is the other server's configuration when it was last connected.
	topology atomic.Pointer[shard.Topology]
}

// PeerTopology returns the founding clusters as another server had them configured when it was last
// connected, or nil if it never was.
func (s *Server) PeerTopology(id shard.ServerID) *shard.Topology {
	if l := s.peers.link(id); l != nil {
		return l.topology.Load()
	}
	return nil
}

// splitBytes is the size up to which raft messages share a frame.
const splitBytes = wire.MaxFrameBytes / 2

// split returns m in parts that fit a frame: raft messages of one turn may exceed one.
func split(m wire.Message) []wire.Message {
	r, ok := m.(*wire.Raft)
	if !ok {
		return []wire.Message{m}
	}
	var out []wire.Message
	from, size := 0, 0
	for i := range r.Messages {
		if size += r.Size(i); size > splitBytes && i > from {
			out = append(out, r.Part(from, i))
			from, size = i, r.Size(i)
		}
	}
	if from == 0 {
		return []wire.Message{m}
	}
	return append(out, r.Part(from, len(r.Messages)))
}

// sendAll sends messages in order and returns the connection to flush, if any.
func (l *link) sendAll(ms []wire.Message) (c *Conn) {
	for _, m := range ms {
		if touched := l.send(m); touched != nil {
			c = touched
		}
	}
	return c
}

// send queues m, or drops it. It returns the connection to flush, if any.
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

// sever sends the first half of a message and breaks the link, if it is up: an injected fault.
func (l *link) sever(m wire.Message) {
	if c := l.conn.Load(); c != nil {
		frame := wire.Append(nil, m)
		c.sever(frame[:len(frame)/2])
	}
}

// run keeps the link until ctx ends.
func (l *link) run(ctx context.Context) {
	backoff := backoffMin
	lastErr := map[string]string{} // by address
	for attempt := 0; ; attempt++ {
		addrs, started := *l.addrs.Load(), time.Now()
		addr := addrs[attempt%len(addrs)]
		lasted, err := l.once(ctx, addr)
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
		// One line for each new cause, not one for each attempt.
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

// once dials and holds the link until it breaks, and returns how long it lasted and why it broke.
func (l *link) once(ctx context.Context, addr string) (lasted time.Duration, err error) {
	nc, r, err := l.connect(ctx, addr)
	if err != nil {
		l.failure.Store(&err)
		return 0, err
	}
	l.failure.Store(nil)
	connected := time.Now()
	c := newConn(nc, r, l.s.o.QueueBytes)
	c.delay, c.kept = l.s.delay, keptDialledBufferBytes
	defer afterFunc(ctx, func() { c.Close() })()
	go c.writeAndWatch()
	l.conn.Store(c)
	l.s.o.Logger.Info("connected to peer", "peer", l.to, "addr", addr, "event", EventPeerUp)
	m, err := c.Receive()
	if err == nil {
		err = fmt.Errorf("server %s sent a %s message on a link it accepted", l.to, wire.TypeOf(m))
	}
	if ctx.Err() == nil {
		c.end(0)
	} else {
		c.Close() // the context reports its end before it runs its functions, which returning would cancel
	}
	return time.Since(connected), err
}

// connect dials and does both sides' proofs.
func (l *link) connect(ctx context.Context, addr string) (net.Conn, *bufio.Reader, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	ring := l.s.o.Keys
	h := &wire.Hello{Role: wire.RolePeer, Bank: ring.Bank, KeyID: ring.Keys[0].ID, Server: l.s.o.Server, Nonce: nonce()}
	h.SetAddr(l.s.ownAddr())
	var config *tls.Config
	if l.s.o.Authority != nil {
		config = l.s.o.Authority.PeerTLS()
	}
	nc, r, reply, err := dial(ctx, addr, h, config)
	if err != nil {
		return nil, nil, err
	}
	if what := l.s.founding.Load().Difference(l.to, &reply.Topology); what != "" && reply.Shard != l.s.o.Shard {
		nc.Close()
		return nil, nil, fmt.Errorf("the configurations differ: %s", what)
	}
	nc.SetDeadline(time.Now().Add(handshakeTimeout))
	if err := dialPeer(nc, ring, l.to, h, reply); err != nil {
		nc.Close()
		return nil, nil, err
	}
	nc.SetDeadline(time.Time{})
	l.topology.Store(&reply.Topology)
	l.s.notePeerTable(&reply.Table)
	return nc, r, nil
}
