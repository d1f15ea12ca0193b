package transport

import (
	"net"
	"slices"
	"sync"
	"time"

	"raftbank/internal/core/shard"
)

// callers has the open connections that peers have dialled, after they have proved their key. A peer
// has several while it replaces one.
type callers struct {
	mu   sync.Mutex
	open map[shard.ServerID][]*caller // guarded by mu; oldest first
}

// A caller is one connection from a peer.
type caller struct {
	host  string
	since time.Time
	pongs *ponger
	// doubted is set if this server's own link to the peer has broken since the connection began.
	// The peer may have crashed and left it half open. It is guarded by callers.mu.
	doubted bool
}

func (c *caller) silent() bool {
	_, silent := c.pongs.state()
	return silent
}

// add records a connection from a peer. Call remove when the connection ends.
func (c *callers) add(id shard.ServerID, pongs *ponger) (remove func()) {
	host, _, _ := net.SplitHostPort(pongs.conn.Remote()) // a TCP address has a port
	added := &caller{host: host, since: time.Now(), pongs: pongs}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == nil {
		c.open = map[shard.ServerID][]*caller{}
	}
	c.open[id] = append(c.open[id], added)
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.open[id] = slices.DeleteFunc(c.open[id], func(other *caller) bool { return other == added })
	}
}

// doubt marks the connections from a peer to which this server's link has broken.
func (c *callers) doubt(id shard.ServerID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, from := range c.open[id] {
		from.doubted = true
	}
}

// closeSilent closes the silent connections from a peer that has begun to use another. Whatever
// made them hang may also keep this server from learning that the peer has closed them.
func (c *callers) closeSilent(id shard.ServerID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, from := range c.open[id] {
		if from.silent() {
			from.pongs.conn.fail(ErrHung)
		}
	}
}

// newest returns the newest connection from a peer that is neither doubted nor silent, or nil.
func (c *callers) newest(id shard.ServerID) *caller {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, from := range slices.Backward(c.open[id]) {
		if !from.doubted && !from.silent() {
			return from
		}
	}
	return nil
}

// hears reports whether a connection from a peer works.
func (c *callers) hears(id shard.ServerID) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.ContainsFunc(c.open[id], func(from *caller) bool {
		pinged, silent := from.pongs.state()
		return pinged && !silent
	})
}
