package transport

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/support/requestlog"
)

// Handler takes what arrives. Its methods are called from the connections' own goroutines, one
// call at a time per connection; while one does not return, its connection is not read. They must
// return soon after Server.Close is called.
type Handler interface {
	// Peer takes a message of another server, whose key has been checked.
	Peer(from shard.ServerID, m wire.Message)
	// Client takes a request. conn names the connection, for the answer. token is the name of
	// its token, or "" in an open bank.
	Client(conn uint64, token string, m wire.Message)
	// ClientClosed says that no more requests come from conn and that answers no longer reach it.
	ClientClosed(conn uint64)
}

// Options of a Server.
type Options struct {
	Server shard.ServerID
	Shard  shard.ID
	// Topology is this server's configuration. Every connection is told its founding part; a link to another cluster is refused
	// if the two differ in that. Within a cluster the first log entry decides.
	Topology shard.Topology
	Keys     *txn.KeyRing // the first is the one that this server proves to others
	// Authority comes from Keys. With it every connection is under TLS, and clients show a token. nil: the bank is open.
	Authority *keys.Authority
	Peers     []shard.Server // the servers of the configuration; this one is skipped. SetPlacement adds more
	Listen    string         // host:port; port 0 takes a free one
	Listener  net.Listener   // if not nil, it is used in place of Listen, and Close closes it
	Logger    *slog.Logger
	Requests  *requestlog.Log // gets the changing requests of clients; may be nil

	AllowFaults bool
	// MaxClients bounds client connections; 0: 1024. Over it the one that has been silent for longest makes room.
	MaxClients int
	// QueueBytes bounds what waits for one connection; 0: 32 MiB.
	QueueBytes int
	// ClientsBytes bounds what all client connections together hold: answers unsent, and requests half received; 0: 64 MiB.
	ClientsBytes int
}

const (
	defaultMaxClients = 1024
	defaultQueueBytes = 32 << 20
	defaultTotalBytes = 64 << 20
	// strangers is how many connections may be in their handshake at a time.
	strangers = 128
	// acceptPause is the pause after the system refused a connection (no descriptors left).
	acceptPause = 50 * time.Millisecond
)

// ErrListen says that the address cannot be listened on: this machine does not have it, or may not.
var ErrListen = errors.New("cannot listen")

// ErrPortInUse says that another process listens on the server's port.
var ErrPortInUse = errors.New("port is in use")

// Server is a server's side of the transport: one listener, one link to each other server.
type Server struct {
	o            Options
	handler      Handler
	listener     net.Listener
	founding     atomic.Pointer[shard.Topology] // with the addresses in force
	peers        peers
	table        atomic.Pointer[txn.Table]
	peerTable    atomic.Pointer[txn.Table] // the newest of a peer's handshake
	faults       atomic.Pointer[Faults]
	revoked      atomic.Pointer[revokedList]
	budget       atomic.Int64  // bytes of all client connections, at most ClientsBytes
	working      chan struct{} // has a token for each client that reads a large request
	dropped      atomic.Uint64 // client connections ended for what they held
	displaced    atomic.Uint64 // likewise, to make room for newcomers
	legacyHellos atomic.Uint64 // of clients that cannot follow a split
	stop         context.CancelFunc
	wg           sync.WaitGroup

	mu sync.Mutex
	// guarded by mu
	lastConn  uint64
	clients   map[uint64]*Conn // at most MaxClients
	strangers []net.Conn       // in their handshake, the oldest first; at most strangers
}

// Envelope is a message with its destination: a peer, or a client's connection if Server is 0.
type Envelope struct {
	Server  shard.ServerID
	Conn    uint64
	Message wire.Message
}

// Listen opens the port. Nothing is accepted or sent before Serve.
// Errors: ErrPortInUse, ErrListen.
func Listen(o Options) (*Server, error) {
	if o.MaxClients == 0 {
		o.MaxClients = defaultMaxClients
	}
	if o.QueueBytes == 0 {
		o.QueueBytes = defaultQueueBytes
	}
	if o.ClientsBytes == 0 {
		o.ClientsBytes = defaultTotalBytes
	}
	l := o.Listener
	var err error
	if l == nil {
		l, err = net.Listen("tcp", o.Listen)
	}
	if errors.Is(err, syscall.EADDRINUSE) {
		advice := "stop it, or give the server another address in the configuration"
		if _, cluster, ok := o.Topology.Server(o.Server); ok && cluster.Parent != 0 {
			advice = "stop it, or choose another address. Before the split, run \"raftbank grow --cancel\" and grow again with --hosts. " +
				"After it, change the address in the configuration of every server and client"
		}
		return nil, fmt.Errorf("%w by another process (%s): %s", ErrPortInUse, o.Listen, advice)
	}
	if err != nil {
		return nil, fmt.Errorf("%w on %s: %w", ErrListen, o.Listen, err)
	}
	s := &Server{
		o: o, listener: l,
		clients: map[uint64]*Conn{},
		working: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2)),
	}
	s.founding.Store(o.Topology.Founding())
	s.faults.Store(&Faults{})
	s.table.Store(&txn.Table{})
	s.peerTable.Store(&txn.Table{})
	s.peers.s = s
	s.peers.links.Store(&map[shard.ServerID]*link{})
	return s, nil
}

// Serve starts to accept and send, until Close. It returns at once and is called once.
func (s *Server) Serve(h Handler) {
	ctx, stop := context.WithCancel(context.Background())
	s.handler, s.stop = h, stop
	s.peers.start(ctx)
	s.wg.Go(func() { s.acceptAll(ctx) })
}

// Addr returns the address that the server listens on.
func (s *Server) Addr() string { return s.listener.Addr().String() }

// Close stops listening, sends what is queued (bounded by 1 s), closes every connection and returns
// when all goroutines have ended.
func (s *Server) Close() {
	s.listener.Close()
	if s.stop != nil {
		s.stop()
	}
	s.wg.Wait()
}

// StopAccepting closes the listener: connections stay, new ones are refused.
func (s *Server) StopAccepting() { s.listener.Close() }

// Send queues messages and wakes each connection once. It never blocks and reports nothing: what
// cannot be sent is dropped (peers) or ends the connection (a client that reads too slowly).
// It may be called from one goroutine at a time with messages that must keep their order.
func (s *Server) Send(es ...Envelope) {
	faults := s.faults.Load()
	var touched []*Conn
	for i := range es {
		e := &es[i]
		var c *Conn
		if e.Server == 0 {
			c = s.sendClient(e)
		} else if l := s.peers.link(e.Server); l != nil {
			c = faults.send(l, e.Message)
		}
		// Runs of messages for one connection are common: wake it at the end of each.
		if c != nil && (len(touched) == 0 || touched[len(touched)-1] != c) {
			touched = append(touched, c)
		}
	}
	for _, c := range touched {
		c.flush()
	}
	s.relieve()
}

// Dropped returns how many client connections were ended because they held too much.
func (s *Server) Dropped() uint64 { return s.dropped.Load() }

// Displaced returns how many client connections were ended because they were silent and a newcomer needed their place.
func (s *Server) Displaced() uint64 { return s.displaced.Load() }

// Unsent returns how many bytes of answers wait because a client does not read them; 0 for a connection that has ended.
func (s *Server) Unsent(conn uint64) int {
	s.mu.Lock()
	c := s.clients[conn]
	s.mu.Unlock()
	if c == nil {
		return 0
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.queued) + c.size
}

func (s *Server) sendClient(e *Envelope) *Conn {
	s.mu.Lock()
	c := s.clients[e.Conn]
	s.mu.Unlock()
	if c == nil {
		return nil
	}
	if c.legacy && !wire.IsLegacy(e.Message) {
		c.fail(errLegacyClient)
		return nil
	}
	err := c.queue(e.Message)
	r, ok := e.Message.(*wire.Reply)
	if ok {
		c.use.answer(r.Request)
		c.log.reply(r)
	}
	if ok && errors.Is(err, wire.ErrTooLarge) && len(r.Body) > 0 {
		// Only answers about a server's insides have no bound of their own; the caller can ask for less.
		err = c.queue(&wire.Reply{Request: r.Request, Status: wire.StatusBadRequest, Text: fmt.Sprintf(
			"the response of %d bytes exceeds the frame size limit: request fewer rows", len(r.Body))})
	}
	switch {
	case err == nil:
		return c
	case !errors.Is(err, ErrClosed):
		s.dropped.Add(1)
		s.o.Logger.Warn("client disconnected", "remote", c.Remote(), "err", err)
		c.fail(err)
	}
	return nil
}

// acceptAll takes connections until the listener closes.
func (s *Server) acceptAll(ctx context.Context) {
	for {
		nc, err := s.listener.Accept()
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil:
			s.o.Logger.Warn("accept failed", "err", err)
			select {
			case <-time.After(acceptPause):
			case <-ctx.Done():
				return
			}
			continue
		}
		s.admitStranger(nc)
		s.wg.Go(func() { s.serve(ctx, nc) })
	}
}

// serve handles one accepted connection to its end.
func (s *Server) serve(ctx context.Context, nc net.Conn) {
	defer nc.Close()
	unwatch := afterFunc(ctx, func() { nc.Close() })
	in := &meter{s: s}
	r := bufio.NewReaderSize(in, readBufferBytes)
	nc.SetDeadline(time.Now().Add(handshakeTimeout))
	var h *wire.Hello
	var token *keys.Token
	line, err := s.protect(ctx, nc)
	if err == nil {
		in.nc, in.r = line, newReader(line)
		h, token, err = s.accept(line, r)
	}
	nc.SetDeadline(time.Time{})
	unwatch()
	if !s.releaseStranger(nc) && err != nil {
		err = errSilent
	}
	switch {
	case ctx.Err() != nil:
	case errors.Is(err, io.EOF):
		// Somebody looked whether the port is open.
	case wentAway(err): // a command may exit while some of its connections are still being set up
		s.o.Logger.Debug("connection closed during the handshake", "remote", nc.RemoteAddr().String(), "err", err)
	case errors.Is(err, errSilent): // strangers could fill the log
		s.o.Logger.Debug("connection refused", "remote", nc.RemoteAddr().String(), "err", err)
	case err != nil:
		s.o.Logger.Warn("connection refused", "remote", nc.RemoteAddr().String(), "err", err)
	case h.Role == wire.RolePeer:
		s.servePeer(ctx, nc, r, h)
	default:
		s.serveClient(ctx, in, r, h, token)
	}
}

// wentAway reports whether a handshake failed only because the other side closed the connection.
func wentAway(err error) bool {
	if refused := (*RefusedError)(nil); errors.As(err, &refused) {
		return false
	}
	return errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, wire.ErrTruncated) || errors.Is(err, syscall.ECONNRESET) ||
		errors.Is(err, syscall.ECONNABORTED) || errors.Is(err, syscall.EPIPE)
}

// servePeer reads another server's link. One that hangs half-open after a crash ends when TCP finds out.
func (s *Server) servePeer(ctx context.Context, nc net.Conn, r *bufio.Reader, h *wire.Hello) {
	defer afterFunc(ctx, func() { nc.Close() })()
	defer s.peers.callers.add(h.Server, nc.RemoteAddr())()
	err := s.readPeer(r, h.Server, h.Addr())
	if ctx.Err() == nil && !errors.Is(err, io.EOF) && !errors.Is(err, net.ErrClosed) {
		s.o.Logger.Warn("peer connection closed", "peer", h.Server, "err", err)
	}
}

func (s *Server) readPeer(r *bufio.Reader, from shard.ServerID, addr string) error {
	if addr != "" {
		withdraw, err := s.peers.announce(shard.Server{ID: from, Addr: addr})
		if err != nil {
			return err
		}
		defer withdraw()
	}
	for {
		m, err := wire.ReadFrame(r)
		if err != nil {
			return err
		}
		switch wire.TypeOf(m) {
		case wire.TypeRaft, wire.TypeProbe, wire.TypeProbeReply, wire.TypeCheckpoint,
			wire.TypeCheckpointAsk, wire.TypeCheckpointPart, wire.TypeGreet, wire.TypeGreetReply, wire.TypeInquire, wire.TypeTable, wire.TypeReply:
		default:
			return fmt.Errorf("a server may not send a %s message", wire.TypeOf(m))
		}
		if !s.faults.Load().blocksFrom(from) && (addr == "" || !s.peers.ignores(from)) {
			s.handler.Peer(from, m)
		}
	}
}

// serveClient reads a client's requests, as long as its token is good.
func (s *Server) serveClient(ctx context.Context, in *meter, r *bufio.Reader, h *wire.Hello, token *keys.Token) {
	c := newConn(in.nc, r, s.o.QueueBytes)
	c.budget, c.legacy, in.c = &s.budget, h.Legacy, c
	c.log = newClientLog(s.o.Requests, c.Remote(), h, token)
	if token != nil {
		c.token = token.Name
	}
	c.use.read()
	go c.write()
	id := s.enter(c)
	if c.legacy && s.hasSplit() { // since its handshake
		c.fail(errLegacyClient)
	}
	unwatch := afterFunc(ctx, func() { c.Close() })
	if token != nil {
		defer time.AfterFunc(time.Until(token.Until), func() { c.fail(keys.ErrExpired) }).Stop()
	}

	err := s.readClient(in, id, token)
	in.rest()
	s.mu.Lock()
	_, had := s.clients[id] // else a newcomer has its place
	delete(s.clients, id)
	s.mu.Unlock()
	s.handler.ClientClosed(id)
	c.log.close()
	unwatch()
	c.end(0)
	c.refund(c.charged()) // of a request that never became whole
	if had && ctx.Err() == nil && !errors.Is(err, io.EOF) {
		s.o.Logger.Info("client connection closed", "remote", c.Remote(), "err", err)
	}
}

func (s *Server) readClient(in *meter, id uint64, token *keys.Token) error {
	via := ""
	if token != nil {
		via = token.Name
	}
	for {
		m, err := wire.ReadFrame(in.c.r)
		if err != nil {
			return err
		}
		if prepare, ok := m.(*wire.PrepareRequest); ok {
			prepare.CheckDigests() // saves the event loop the work; the replica reports a wrong one
		}
		in.rest()
		in.whole()
		in.c.use.request()
		if wire.HeaderOf(m) == nil {
			return fmt.Errorf("a client may not send a %s message", wire.TypeOf(m))
		}
		wire.Attribute(m, via)
		if token != nil {
			if s.revocations().Check(token) != nil {
				return keys.ErrRevoked
			}
			if why := Refusal(token.Name, token.Rights, m); why != "" {
				in.c.log.forbidden(m)
				s.Send(Envelope{Conn: id, Message: &wire.Reply{Request: wire.HeaderOf(m).Request, Status: wire.StatusBadRequest, Text: why}})
				continue
			}
			Restrict(token.Rights, m)
		}
		in.c.log.request(m)
		s.handler.Client(id, in.c.token, m)
	}
}

// afterFunc is context.AfterFunc, except that the returned function also waits for f if it runs.
func afterFunc(ctx context.Context, f func()) (stop func()) {
	done := make(chan struct{})
	cancel := context.AfterFunc(ctx, func() {
		defer close(done)
		f()
	})
	return func() {
		if !cancel() {
			<-done
		}
	}
}
