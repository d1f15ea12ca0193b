package transport

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"raftbank/internal/core/wire"
)

// A connection can hang while both kernels acknowledge every packet, for example when a proxy stops
// forwarding it. The side that dialled therefore sends pings, and the other side answers them outside
// its event loop (pong.go). An overdue reply to a request would prove nothing, because audits and
// long syncs delay replies.
//
// Silence does not prove that a new connection would be better: the other process may be paused, or
// may accept no more connections. So a silent connection is only a suspect, and stays open until
// its replacement has completed a handshake.
const (
	// pingInterval is the time between pings, and between attempts to replace a suspect.
	pingInterval = 500 * time.Millisecond
	// suspectAfter is how long a connection may be silent before it is a suspect.
	suspectAfter = 2 * time.Second
	// backlogBytes is how much other data counts as a pong, which may be queued behind it on a slow
	// network. The keepalives of a server that no longer gets requests stay far below it.
	backlogBytes = 16 << 10
	// lastChance is how long a suspect stays open after the handshake of its replacement. A process
	// that resumes from a pause answers both at about the same time.
	lastChance = 250 * time.Millisecond
)

// ErrHung is the error of Receive on a connection that Guard has replaced.
var ErrHung = errors.New("the connection answered no ping for " + suspectAfter.String() + ", and was replaced")

// A pinger is what the dialling side knows about the health of a connection.
type pinger struct {
	received *atomic.Int64 // bytes read from the connection; nil unless it was dialled
	ponged   atomic.Bool   // a pong has arrived since the last check
	// silentSince is the time of the last sign of life while the connection is a suspect, and nil
	// otherwise.
	silentSince atomic.Pointer[time.Time]
}

func (p *pinger) notePong() {
	p.ponged.Store(true)
	p.silentSince.Store(nil)
}

func (p *pinger) suspect() bool { return p.silentSince.Load() != nil }

// A countingReader counts the bytes that it reads.
type countingReader struct {
	io.Reader
	bytes atomic.Int64
}

// Read implements io.Reader.
func (r *countingReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	r.bytes.Add(int64(n))
	return n, err
}

// A Redial makes one attempt to open a replacement for a connection, and keeps it for the caller of
// Guard. It returns a function that closes the replacement, or nil if the attempt has failed.
type Redial func(ctx context.Context) (discard func())

// Guard pings a dialled connection, and calls redial while it is a suspect. If the connection is
// still silent when a replacement is ready, Guard closes it and returns true. Otherwise Guard
// discards every replacement, and returns false once the connection is closed. Another goroutine
// must keep calling Receive.
//
// Guard calls answers with true when the connection begins to answer pings, and with false when it
// stops.
func (c *Conn) Guard(redial Redial, answers func(bool)) (replaced bool) {
	ctx, cancel := context.WithCancel(context.Background())
	suspected := make(chan struct{})
	var pinging sync.WaitGroup
	defer pinging.Wait()
	pinging.Go(func() {
		defer cancel()
		c.keepPinging(suspected, answers)
	})
	for {
		select {
		case <-suspected:
		case <-c.quit:
			return false
		}
		discard := redial(ctx)
		if discard == nil {
			continue
		}
		if c.staysSilent() {
			c.abort(ErrHung)
			return true
		}
		discard()
	}
}

// staysSilent gives a suspect its last chance. It returns false if the connection answers or ends.
func (c *Conn) staysSilent() bool {
	select {
	case <-time.After(lastChance):
		return c.pings.suspect()
	case <-c.quit:
		return false
	}
}

// ping sends a ping. A ping that does not fit the queue is not needed, because the queued frames get
// a pong too.
func (c *Conn) ping() { _ = c.Send(&wire.Ping{}) }

// keepPinging pings until the connection is closed, and signals each check that finds it a suspect.
// It counts checks rather than time, so a pause of this process is not mistaken for silence.
func (c *Conn) keepPinging(suspected chan<- struct{}, answers func(bool)) {
	p := &c.pings
	timer := time.NewTimer(untilMultiple(pingInterval))
	defer timer.Stop()
	var silence time.Duration
	var receivedBefore int64 // bytes that had arrived when the silence began
	answeredBefore := false
	for {
		c.ping()
		select {
		case <-c.quit:
			return
		case <-timer.C:
		}
		timer.Reset(untilMultiple(pingInterval))
		received := p.received.Load()
		faultInjected := c.delayNow() > 0
		answered := p.ponged.Swap(false) || received-receivedBefore >= backlogBytes
		if answered != answeredBefore {
			answers(answered)
			answeredBefore = answered
		}
		if answered || faultInjected {
			silence, receivedBefore = 0, received
			p.silentSince.Store(nil)
			continue
		}
		silence += pingInterval
		if silence < suspectAfter {
			continue
		}
		p.silentSince.CompareAndSwap(nil, new(time.Now().Add(-silence)))
		select {
		case suspected <- struct{}{}:
		default: // an attempt to replace it is in progress
		}
	}
}
