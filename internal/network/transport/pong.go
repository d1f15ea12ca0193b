package transport

import (
	"sync"
	"sync/atomic"
	"time"

	"raftbank/internal/core/wire"
)

// latePing is how long after a ping the next one counts as late.
const latePing = pingInterval * 3 / 2

// A ponger answers the pings of an accepted connection.
//
// A ping can be late on a healthy connection: it may be queued behind megabytes of log entries, or
// the server may have stopped reading to slow the sender down. While pings are late, the ponger
// therefore sends pongs unasked, unless the reading goroutine waits for bytes that do not come.
type ponger struct {
	conn *Conn // set before the first ping
	// reads is incremented before and after each read from the network, so it is odd while the
	// reading goroutine waits.
	reads atomic.Uint64

	mu sync.Mutex
	// guarded by mu
	timer     *time.Timer   // fires while pings are late; nil until the first ping
	readsSeen uint64        // the value of reads if nothing has arrived since the last pong
	silence   time.Duration // how long nothing has arrived, counted in checks
	stopped   bool
}

// answer answers a ping, and reports whether it was the connection's first.
func (p *ponger) answer() (first bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	first = p.timer == nil
	if first {
		p.timer = time.AfterFunc(latePing, p.check)
	} else {
		p.timer.Reset(latePing)
	}
	p.pong()
	return first
}

// check runs every pingInterval while pings are late.
func (p *ponger) check() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stopped {
		return
	}
	p.timer.Reset(pingInterval)
	if p.reads.Load() == p.readsSeen {
		p.silence += pingInterval
		return
	}
	p.pong()
}

// pong sends a pong. The caller holds mu.
func (p *ponger) pong() {
	p.silence = 0
	p.readsSeen = p.reads.Load() | 1 // the read that is waiting, or else the next one
	_ = p.conn.Send(&wire.Pong{})    // if the queue is full, its contents are a sign of life
}

// state reports whether a ping has arrived, and whether the other side has fallen silent since.
func (p *ponger) state() (pinged, silent bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.timer != nil, p.silence >= suspectAfter
}

// stop ends the checks.
func (p *ponger) stop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stopped = true
	if p.timer != nil {
		p.timer.Stop()
	}
}
