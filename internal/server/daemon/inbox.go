package daemon

import (
	"sync"
	"sync/atomic"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/eventloop"
	"raftbank/internal/support/quota"
)

// Limits of the inbox, in bytes as estimated by wire.MemoryOf. Any single message fits an empty
// inbox.
const (
	// clientInboxBytes is the quota that all clients share. One token holder can use half of it.
	clientInboxBytes = 32 << 20
	peerInboxBytes   = 64 << 20
	// windowBytes bounds what one connection can add to the inbox in one turn. The connection is
	// not read while its window is full. Each query counts as at least 1/windowQueries of the
	// window, which also bounds the number of queries.
	windowBytes   = 2 << 20
	windowQueries = 64
)

// An inbox collects the messages that arrive between two turns of the loop.
type inbox struct {
	// ready has capacity 1, and is signalled whenever an item is added.
	ready chan struct{}
	// refused counts the requests that exceeded their quota.
	refused atomic.Uint64

	mu sync.Mutex
	// Both conditions use mu. space is signalled when the inbox is emptied, and resumed when paused
	// connections are resumed. close signals both.
	space, resumed *sync.Cond
	// guarded by mu
	items     []eventloop.Input
	spare     []eventloop.Input // the slice that take returned last, kept for reuse
	peerBytes int
	clients   *quota.Quota
	windows   map[uint64]int  // bytes by connection
	paused    map[uint64]bool // connections whose queries wait for the next tick
	closed    bool
}

func newInbox() *inbox {
	b := &inbox{ready: make(chan struct{}, 1), clients: quota.New(clientInboxBytes), windows: map[uint64]int{}, paused: map[uint64]bool{}}
	b.space, b.resumed = sync.NewCond(&b.mu), sync.NewCond(&b.mu)
	return b
}

// putClient adds a client's request. It blocks while the connection's window is full and, for a
// query, while the connection is paused. It returns false if the token holder's quota is used up.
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

// putClosed adds the notice that a client's connection has ended. It needs no limit, because the
// number of connections is bounded.
func (b *inbox) putClosed(conn uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.add(eventloop.Input{Conn: conn})
}

// putPeer adds a peer's message. It blocks while the peers' share of the inbox is full, which stops
// the reading of that peer's link.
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

// take removes and returns all items, and resets the limits. The slice is valid until the next
// call.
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

// pause delays the queries of the given connections until resume is called.
func (b *inbox) pause(conns []uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, conn := range conns {
		b.paused[conn] = true
	}
}

// resume resumes all paused connections.
func (b *inbox) resume() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.paused) > 0 {
		clear(b.paused)
		b.resumed.Broadcast()
	}
}

// isQuery reports whether a client's request is anything other than a transfer, a prepare or a
// finish.
func isQuery(m wire.Message) bool {
	switch wire.TypeOf(m) {
	case wire.TypeTransfer, wire.TypePrepare, wire.TypeFinish:
		return false
	}
	return true
}

// close unblocks all waiting goroutines, and makes the inbox drop further items.
func (b *inbox) close() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.closed = true
	b.space.Broadcast()
	b.resumed.Broadcast()
}
