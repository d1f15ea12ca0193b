package daemon

import (
	"sync"
	"sync/atomic"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/eventloop"
	"raftbank/internal/support/quota"
)

// Bounds of the inbox, in bytes as estimated by wire.MemoryOf. Any single message fits an empty inbox.
const (
	// clientInboxBytes is the quota of all clients, so one token holder can use half of it.
	clientInboxBytes = 32 << 20
	peerInboxBytes   = 64 << 20
	// windowBytes is how much the loop takes from one connection at a time. The connection is not
	// read while its window is full. A query counts as at least 1/windowQueries of the window.
	windowBytes   = 2 << 20
	windowQueries = 64
)

// inbox holds what has arrived since the loop looked last.
type inbox struct {
	// ready has a token while the inbox may hold something.
	ready chan struct{}
	// refused counts the requests that exceeded their quota.
	refused atomic.Uint64

	mu sync.Mutex
	// space is signalled, under mu, when the inbox is emptied or closed; resumed when connections are no longer paused, or it is
	// closed.
	space, resumed *sync.Cond
	// guarded by mu
	items     []eventloop.Input
	spare     []eventloop.Input // what take returned last, to be used again
	peerBytes int
	clients   *quota.Quota
	windows   map[uint64]int  // bytes by connection
	paused    map[uint64]bool // connections that are not read before the next tick
	closed    bool
}

func newInbox() *inbox {
	b := &inbox{ready: make(chan struct{}, 1), clients: quota.New(clientInboxBytes), windows: map[uint64]int{}, paused: map[uint64]bool{}}
	b.space, b.resumed = sync.NewCond(&b.mu), sync.NewCond(&b.mu)
	return b
}

// putClient adds a client's request. It waits while the connection is paused or its window is full,
// and returns false if the token holder's quota is used up.
func (b *inbox) putClient(conn uint64, token string, m wire.Message) bool {
	bytes, query := min(wire.MemoryOf(m), clientInboxBytes), isQuery(m)
	window := bytes
	if query {
		window = max(bytes, windowBytes/windowQueries)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for query && !b.closed && b.paused[conn] {
		b.resumed.Wait()
	}
	for !b.closed && b.windows[conn] > 0 && b.windows[conn]+window > windowBytes {
		b.space.Wait()
	}
	if !b.clients.Take(quota.HolderOf(token, conn), bytes) {
		b.refused.Add(1)
		return false
	}
	b.windows[conn] += window
	b.add(eventloop.Input{Conn: conn, Token: token, Message: m})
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
	b.peerBytes = 0
	b.clients.Reset()
	clear(b.windows)
	b.space.Broadcast()
	return out
}

// pause holds back the queries of connections until resume is called.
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

// isQuery reports whether a client's request moves no money.
func isQuery(m wire.Message) bool {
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
