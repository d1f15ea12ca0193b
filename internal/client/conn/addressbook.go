package conn

import (
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

const (
	// maxLearned bounds the addresses that are remembered for one server. Servers disagree while
	// their configuration files are being updated.
	maxLearned = 3
	// lookupEvery limits how often a client asks for addresses while it cannot reach a server.
	lookupEvery = 2 * time.Second
	// blindLookups is how many servers are asked while none is known to answer.
	blindLookups = 3
)

// addressBook has the addresses that servers have reported for each other. The zero value is empty.
// It is safe for concurrent use.
type addressBook struct {
	mu sync.Mutex
	// guarded by mu
	bank     txn.BankID                  // of the servers that reported them
	learned  map[shard.ServerID][]string // the newest first; the slices are never changed
	reached  map[shard.ServerID]string   // where the last attempt succeeded; absent if it failed
	lookedUp time.Time                   // when the last lookup began
	lookup   chan struct{}               // closed when that lookup has ended
}

// learn records the addresses that a server of a bank has reported.
func (b *addressBook) learn(bank txn.BankID, addresses shard.Addresses) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.learned == nil || bank != b.bank { // the bank has been restored from a backup
		b.bank, b.learned = bank, map[shard.ServerID][]string{}
	}
	for id, addr := range addresses {
		if old := b.learned[id]; !slices.Contains(old, addr) {
			b.learned[id] = append([]string{addr}, old[:min(len(old), maxLearned-1)]...)
		}
	}
}

// learnedFor returns the addresses of a server, and the bank that must answer there.
func (b *addressBook) learnedFor(id shard.ServerID) (txn.BankID, []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.bank, b.learned[id]
}

// setReached records the address at which a server answered. An empty addr means that it did not.
func (b *addressBook) setReached(id shard.ServerID, addr string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.reached == nil {
		b.reached = map[shard.ServerID]string{}
	}
	b.reached[id] = addr
	if addr == "" {
		delete(b.reached, id)
	}
}

// reachedAt returns where a server answered last, or its configured address.
func (b *addressBook) reachedAt(s shard.Server) string {
	b.mu.Lock()
	defer b.mu.Unlock()
	if addr, ok := b.reached[s.ID]; ok {
		return addr
	}
	return s.Addr
}

// isReached reports whether the last attempt to connect to a server has succeeded.
func (b *addressBook) isReached(id shard.ServerID) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.reached[id] != ""
}

// beginLookup returns the channel of the latest lookup. If a new one is due, it also returns the
// servers to ask, and the caller must close the channel after asking them.
func (b *addressBook) beginLookup(others []shard.Server) (done chan struct{}, ask []shard.Server) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(others) == 0 || b.lookup != nil && time.Since(b.lookedUp) < lookupEvery {
		return b.lookup, nil
	}
	b.lookedUp, b.lookup = time.Now(), make(chan struct{})
	rand.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	for _, s := range others {
		if addr, ok := b.reached[s.ID]; ok {
			return b.lookup, []shard.Server{{ID: s.ID, Addr: addr}}
		}
	}
	return b.lookup, others[:min(len(others), blindLookups)]
}

// isLoopback reports whether an address certainly stays on this machine.
func isLoopback(addr string) bool {
	host, _, _ := net.SplitHostPort(addr)
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

// Bank returns the bank id of the server that the connection reached most recently. The id changes
// when the bank is restored.
func (c *Conn) Bank() txn.BankID {
	bank, _ := c.book.learnedFor(0)
	return bank
}
