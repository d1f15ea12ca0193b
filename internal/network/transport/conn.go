package transport

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
)

// Errors of connections.
var (
	// ErrClosed says that the connection is closed: nothing of the message will be sent.
	ErrClosed = errors.New("connection is closed")
	// ErrQueueFull says that the other side reads too slowly: nothing of the message will be sent.
	ErrQueueFull = errors.New("the connection's send queue is full")
	// ErrRefused says that the server answered the handshake with a refusal.
	ErrRefused = errors.New("refused")
)

// RefusedError is ErrRefused with the server's reason, which is for people.
type RefusedError struct{ Reason string }

// Error implements error.
func (e *RefusedError) Error() string { return ErrRefused.Error() + ": " + e.Reason }

// Unwrap returns ErrRefused.
func (e *RefusedError) Unwrap() error { return ErrRefused }

const (
	// readBufferBytes is the size of a connection's read buffer.
	readBufferBytes = 32 << 10
	// keptBufferBytes is the size up to which a connection that was accepted keeps its write buffers. Those that this process
	// dialled are few, and carry requests and entries: they keep larger ones.
	keptBufferBytes        = 64 << 10
	keptDialledBufferBytes = 4 << 20
	// clientQueueBytes bounds what a dialled connection holds unsent.
	clientQueueBytes = 64 << 20
	// flushTimeout bounds how long Close waits for queued frames to leave.
	flushTimeout = time.Second
	// handshakeTimeout bounds connecting and the messages before the first request.
	handshakeTimeout = 5 * time.Second
	// handshakeBytes bounds the frames of a side that is not known yet.
	handshakeBytes = 128 << 10
)

// Conn is one framed connection. Send and Close may be called from any goroutine, Receive from one
// at a time.
//
// Whoever sends writes to the socket itself, without waiting, if nobody else is writing. What the socket does not
// take is left to the writer, a goroutine that may wait.
type Conn struct {
	nc      net.Conn
	r       *bufio.Reader
	bound   int                  // of queued bytes
	kept    int                  // size up to which the connection keeps its write buffers
	secured *secured             // seals what is written; nil: the connection is open
	direct  *socket              // nil: only the writer writes
	budget  *atomic.Int64        // bytes of all connections that share it
	delay   func() time.Duration // fault hook: how long every write waits; nil for none
	wake    chan struct{}        // capacity 1: queued is not empty, or closing
	quit    chan struct{}        // closed with closing
	use     use                  // of a client's connection that was accepted
	token   string               // name of an accepted client's token; "" in an open bank
	log     *clientLog           // of an accepted client; nil: there is no request log
	legacy  bool                 // the accepted client cannot follow a split
	written chan struct{}        // closed when the writer has ended
	watcher sync.WaitGroup       // the goroutine that watches a dialled connection for outages

	mu sync.Mutex
	// guarded by mu
	queued  []byte // in order
	spare   []byte // a buffer to be used again, while nobody writes
	writing bool   // somebody writes to the socket
	out     []byte // what is being written, whole: it is not free before all of it is written, or sealed
	size    int    // of what is being written, as it was queued
	rest    []byte // of out, or of what was sealed: what is not written yet. Who writes may read it without mu
	bytes   int    // queued or being written, and of a request half received; counted in budget
	closing bool   // no more frames are taken; the writer ends when queued is empty
	failure error  // why the writer ended, if it failed
}

// newConn returns a connection whose handshake is done. r may hold bytes already read. The caller
// sets what else it needs and starts the writer.
func newConn(nc net.Conn, r *bufio.Reader, bound int) *Conn {
	s, _ := nc.(*secured)
	if s != nil {
		nc = s.low.Conn
	}
	return &Conn{
		nc: nc, r: r, bound: bound, kept: keptBufferBytes, secured: s, direct: newDirect(nc), budget: new(atomic.Int64),
		wake: make(chan struct{}, 1), quit: make(chan struct{}), written: make(chan struct{}),
	}
}

// Dial connects to the server at addr as a client and introduces itself with h. The connection
// takes requests afterwards. With a token in h it is under TLS. The server first proves that it is of the token's bank,
// and only then sees the token. ctx bounds connecting and the handshake, which also have a bound of 5 s.
// Errors: those of the network, of keys.ClientTLS, *RefusedError, ErrOldServer, ErrHTTPPort.
func Dial(ctx context.Context, addr string, h wire.Hello) (*Conn, wire.HelloReply, error) {
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	if strings.HasPrefix(addr, "http://") || strings.HasPrefix(addr, "https://") {
		return nil, wire.HelloReply{}, fmt.Errorf("%s: %w", addr, ErrHTTPPort)
	}
	h.Role = wire.RoleClient
	h.Nonce[0] = '\n' // an HTTP server answers only whole lines, and a client's nonce proves nothing
	var config *tls.Config
	if h.Token != "" {
		var err error
		if config, err = keys.ClientTLS(h.Token); err != nil {
			return nil, wire.HelloReply{}, err
		}
		refuseHTTPS(config)
	}
	nc, r, reply, err := dial(ctx, addr, &h, config)
	if isOpenBank(err) {
		err = &RefusedError{takesNoToken}
	} else if isOldServer(ctx, addr, err) {
		err = ErrOldServer
	} else if isHTTPPort(ctx, addr, err) {
		err = fmt.Errorf("%s: %w", addr, ErrHTTPPort)
	}
	if err != nil {
		return nil, wire.HelloReply{}, err
	}
	c := newConn(nc, r, clientQueueBytes)
	c.kept = keptDialledBufferBytes
	go c.writeAndWatch()
	return c, *reply, nil
}

// dial connects, under TLS if config is not nil, and exchanges Hello and HelloReply. A reply with a refusal is an error.
func dial(ctx context.Context, addr string, h *wire.Hello, config *tls.Config) (nc net.Conn, r *bufio.Reader, reply *wire.HelloReply, err error) {
	raw, err := connectTCP(ctx, addr)
	if err != nil {
		return nil, nil, nil, err
	}
	// The end of ctx ends reads and writes of the handshake too.
	stop := context.AfterFunc(ctx, func() { raw.SetDeadline(time.Unix(1, 0)) })
	nc = raw
	if config != nil {
		nc, err = secure(ctx, raw, tls.Client, config)
	}
	if err == nil {
		r = bufio.NewReaderSize(newReader(nc), readBufferBytes)
		reply, err = hello(nc, r, h)
	}
	if !stop() && err == nil {
		err = ctx.Err()
	}
	if err != nil {
		raw.Close()
		return nil, nil, nil, fmt.Errorf("handshake with %s: %w", addr, err)
	}
	return nc, r, reply, nil
}

func hello(nc net.Conn, r *bufio.Reader, h *wire.Hello) (*wire.HelloReply, error) {
	if _, err := nc.Write(wire.Append(nil, h)); err != nil {
		return nil, err
	}
	if err := refuseHTTP(r); err != nil {
		return nil, err
	}
	reply, err := expect[*wire.HelloReply](r)
	if err != nil {
		return nil, err
	}
	if reply.Refuse != "" {
		return nil, &RefusedError{reply.Refuse}
	}
	return reply, nil
}

// Send queues messages, all or none, and returns at once. A nil error promises nothing about their
// arrival; after an error nothing of them is sent.
// Errors: ErrClosed, ErrQueueFull, wire.ErrTooLarge for a message that no frame can hold.
func (c *Conn) Send(ms ...wire.Message) error {
	if err := c.queue(ms...); err != nil {
		return err
	}
	c.flush()
	return nil
}

// queue is Send without writing, for callers that have more to queue first.
func (c *Conn) queue(ms ...wire.Message) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closing {
		if c.failure != nil {
			return fmt.Errorf("%w: %w", ErrClosed, c.failure)
		}
		return ErrClosed
	}
	before, waiting := len(c.queued), len(c.queued)+len(c.rest)
	for _, m := range ms {
		start := len(c.queued)
		c.queued = wire.Append(c.queued, m)
		var err error
		if size := len(c.queued) - start; size > wire.MaxFrameBytes {
			err = fmt.Errorf("%s message of %d bytes: %w", wire.TypeOf(m), size, wire.ErrTooLarge)
		} else if waiting > 0 && len(c.queued)+len(c.rest) > c.bound {
			// One message always fits an empty queue, whatever the bound.
			err = ErrQueueFull
		}
		if err != nil {
			c.queued = c.queued[:before]
			return err
		}
	}
	c.charge(len(c.queued) - before)
	return nil
}

// flush writes what is queued as far as the socket takes it, unless somebody writes already; the writer does the rest.
func (c *Conn) flush() {
	left := true
	if c.direct != nil && c.delayNow() == 0 {
		var err error
		if left, err = c.writeSome(c.direct.write); err != nil {
			c.fail(err)
		}
	}
	if left {
		select {
		case c.wake <- struct{}{}:
		default:
		}
	}
}

// writeSome writes what a write before has left, else everything queued. It reports whether there is more to do.
func (c *Conn) writeSome(write func(b []byte) (int, error)) (more bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.writing {
		return false, nil // who writes will look again
	}
	isNew := len(c.rest) == 0
	if isNew {
		c.out, c.queued, c.spare = c.queued, c.spare[:0], nil
		c.rest, c.size = c.out, len(c.out)
	}
	if len(c.rest) > 0 {
		c.writing = true
		c.mu.Unlock()
		rest, n := c.rest, 0
		if isNew && c.secured != nil {
			rest, err = c.secured.seal(rest, c.kept)
		}
		if err == nil {
			n, err = write(rest)
		}
		c.mu.Lock()
		c.writing, c.rest = false, rest[n:]
	}
	if len(c.rest) == 0 {
		c.refundLocked(c.size)
		c.size = 0
	}
	if c.out != nil && (len(c.rest) == 0 || c.secured != nil) { // its buffer is free
		if cap(c.out) <= c.kept {
			c.spare = c.out[:0]
		}
		c.out = nil
	}
	return len(c.rest)+len(c.queued) > 0 || c.closing, err
}

// write is the writer goroutine: one write per wake-up, with everything queued until then.
func (c *Conn) write() {
	defer close(c.written)
	defer c.watcher.Wait()
	defer func() { c.refund(c.charged()) }() // closing is set: nothing is added any more
	defer c.nc.Close()
	for {
		more, err := c.writeSome(c.writeOut)
		if err != nil {
			c.fail(err)
			return
		}
		c.mu.Lock()
		ends := c.closing && !c.writing && len(c.rest)+len(c.queued) == 0
		c.mu.Unlock()
		if ends {
			return
		}
		if !more {
			<-c.wake
		}
	}
}

// writeOut writes all of b, and waits for that.
func (c *Conn) writeOut(b []byte) (int, error) {
	if d := c.delayNow(); d > 0 {
		select { // an injected fault
		case <-time.After(d):
		case <-c.quit:
		}
	}
	return c.nc.Write(b)
}

func (c *Conn) delayNow() time.Duration {
	if c.delay == nil {
		return 0
	}
	return c.delay()
}

// fail ends the connection after a failed write, so that Receive returns too.
func (c *Conn) fail(err error) {
	c.mu.Lock()
	c.close()
	if c.failure == nil {
		c.failure = err
	}
	c.mu.Unlock()
	c.nc.Close()
}

// Receive returns the next message. The connection is of no use after an error.
// Errors: io.EOF when the other side closed it, those of wire.ReadFrame and of the network.
func (c *Conn) Receive() (wire.Message, error) {
	m, err := wire.ReadFrame(c.r)
	if err != nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		if errors.Is(c.failure, errUnreachable) {
			return nil, c.failure
		}
	}
	return m, err
}

// Close sends what is queued (bounded by 1 s), closes the connection, and returns when its writer
// has ended. It may be called more than once, and never fails.
func (c *Conn) Close() error {
	c.end(flushTimeout)
	return nil
}

// sever lets the writer end with what is queued and a part of a frame: an injected fault.
func (c *Conn) sever(part []byte) {
	c.mu.Lock()
	if !c.closing {
		c.queued = append(c.queued, part...)
		c.charge(len(part))
		c.close()
	}
	c.mu.Unlock()
	c.flush()
}

// end is Close with another bound; 0: what is queued is not sent.
func (c *Conn) end(bound time.Duration) {
	c.nc.SetWriteDeadline(time.Now().Add(bound))
	c.mu.Lock()
	c.close()
	c.mu.Unlock()
	c.flush()
	<-c.written
}

// close lets no more frames in. The caller holds mu.
func (c *Conn) close() {
	if !c.closing {
		c.closing = true
		close(c.quit)
	}
}

// Remote returns the other side's address, for logs.
func (c *Conn) Remote() string { return c.nc.RemoteAddr().String() }
