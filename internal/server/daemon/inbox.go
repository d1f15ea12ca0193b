package daemon

import (
	"sync"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/eventloop"
)

// Bounds of the inbox in bytes, by the estimate of wire.MemoryOf. One message always fits an empty inbox.
const (
	clientInboxBytes = 16 << 20
	peerInboxBytes   = 64 << 20
)

// Bounds of what the loop takes of one connection at a time, one message at least. The connection is not read while there is more.
const (
	maxQuestions  = 64
	maxShareBytes = 2 << 20
	// ownBytes always fit, however much others send.
	ownBytes = 16 << 10
)

// inbox holds what has arrived since the loop looked last.
type inbox struct {
	// ready has a token while the inbox may hold something.
	ready chan struct{}

	mu sync.Mutex
	// space is signalled, under mu, when the inbox is emptied or closed; resumed when connections are no longer paused, or it is
	// closed.
	space, resumed *sync.Cond
	// guarded by mu
	items                  []eventloop.Input
	spare                  []eventloop.Input // what take returned last, to be used again
	clientBytes, peerBytes int
	shares                 map[uint64]share // of connections in what is there
	paused                 map[uint64]bool  // connections that are not read before the next tick
	closed                 bool
}

// share is what the inbox holds of one connection.
type share struct{ bytes, questions int }

func newInbox() *inbox {
	b := &inbox{ready: make(chan struct{}, 1), shares: map[uint64]share{}, paused: map[uint64]bool{}}
	b.space, b.resumed = sync.NewCond(&b.mu), sync.NewCond(&b.mu)
	return b
}

// putClient adds a client's request, or returns false if the inbox is full. Who sends more than its share waits, and with it its
// connection.
func (b *inbox) putClient(conn uint64, m wire.Message) bool {
	cost := wire.MemoryOf(m)
	b.mu.Lock()
	defer b.mu.Unlock()
	asks := isQuestion(m)
	for asks && !b.closed && b.paused[conn] {
		b.resumed.Wait()
	}
	s := b.shares[conn]
	for !b.closed && (asks && s.questions >= maxQuestions || s.bytes > 0 && s.bytes+cost > maxShareBytes) {
		b.space.Wait()
		s = b.shares[conn]
	}
	if b.clientBytes > 0 && b.clientBytes+cost > clientInboxBytes && s.bytes+cost > ownBytes {
		return false
	}
	b.clientBytes += cost
	s.bytes += cost
	if asks {
		s.questions++
	}
	b.shares[conn] = s
	b.add(eventloop.Input{Conn: conn, Message: m})
	return true
}

// putClosed adds the end of a client's connection, which always fits: connections are bounded.
func (b *inbox) putClosed(conn uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.add(eventloop.Input{Conn: conn})
}

// putPeer adds a peer's message. While the inbox is full it waits, and with it the peer's link.
func (b *inbox) putPeer(from shard.ServerID, m wire.Message) {
	cost := wire.MemoryOf(m)
	b.mu.Lock()
	defer b.mu.Unlock()
	for !b.closed && b.peerBytes > 0 && b.peerBytes+cost > peerInboxBytes {
		b.space.Wait()
	}
	b.peerBytes += cost
	b.add(eventloop.Input{Peer: from, Message: m})
}

func (b *inbox) add(in eventloop.Input) {
	if b.closed {
		return
	}
	b.items = append(b.items, in)
	select {
	case b.ready <- struct{}{}:
	default:
	}
}

// take returns everything that is there. The slice is good until the next call.
func (b *inbox) take() []eventloop.Input {
	b.mu.Lock()
	defer b.mu.Unlock()
	out := b.items
	clear(b.spare)
	b.items, b.spare = b.spare[:0], out
	b.clientBytes, b.peerBytes = 0, 0
	clear(b.shares)
	b.space.Broadcast()
	return out
}

// pause lets no more questions of connections in before resume.
func (b *inbox) pause(conns []uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, conn := range conns {
		b.paused[conn] = true
	}
}

// resume ends every pause.
func (b *inbox) resume() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.paused) > 0 {
		clear(b.paused)
		b.resumed.Broadcast()
	}
}

// isQuestion reports whether a client's request moves no money.
func isQuestion(m wire.Message) bool {
	switch wire.TypeOf(m) {
	case wire.TypeTransfer, wire.TypePrepare, wire.TypeFinish:
		return false
	}
	return true
}

// close drops what comes from now on and lets nobody wait.
func (b *inbox) close() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.closed = true
	b.space.Broadcast()
	b.resumed.Broadcast()
}
