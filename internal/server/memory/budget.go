package memory

import (
	"net"
	"os"
	"runtime/debug"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"raftbank/internal/core/shard"
)

const (
	// leastFilterBytes is what the id filter may take however little memory there is.
	leastFilterBytes = 128 << 20
	// cacheBytes is kept from the id filter for a server's caches and buffers, whose size does not
	// follow its memory.
	cacheBytes = 256 << 20
)

// Budget shares a server's memory between the id filter and the Go heap. It implements
// store.FilterBudget.
type Budget struct {
	ownBytes       int64 // the memory that this server can count on, or 0 if that is not known
	limitBytes     int64 // the limit of the process, or 0 to leave the garbage collector's alone
	collectorBytes int64 // the garbage collector's limit, as it was last set
}

// applyBudget returns the budget of a server with a memory limit, which may be 0, and sets the
// garbage collector's limit, unless GOMEMLIMIT does.
func applyBudget(limit uint64, s Sharing) *Budget {
	shared, _ := memlimit.FromSystem() // 0 if it is not known
	if s.Supervised {
		shared = lowerLimit(limit, shared)
	}
	b := &Budget{ownBytes: int64(lowerLimit(limit, shared/uint64(s.Servers)))}
	if os.Getenv("GOMEMLIMIT") == "" {
		b.limitBytes = int64(limit)
	}
	b.SetMapped(0)
	return b
}

// ServersOnHost returns how many servers have the same host as me, including me.
func ServersOnHost(t *shard.Topology, me shard.Server) int {
	mine, _, _ := net.SplitHostPort(me.Addr) // the addresses have been validated
	n := 1
	for _, other := range t.Servers() {
		host, _, _ := net.SplitHostPort(other.Addr)
		if other.ID != me.ID && host == mine {
			n++
		}
	}
	return n
}

// Limit lends the id filter what accounts and holds have not used of their half of the memory. An
// eighth of the memory fits beside them even when they have used all of it.
func (b *Budget) Limit(stateBytes uint64) int64 {
	unused := int64(stateLimit(uint64(b.ownBytes))) - int64(stateBytes) - cacheBytes
	return max(unused, b.ownBytes/8, leastFilterBytes)
}

// SetMapped adapts the garbage collector's limit to the id filter, which the collector cannot see.
func (b *Budget) SetMapped(bytes int64) {
	limit := b.collectorLimit(bytes)
	if b.limitBytes == 0 || limit == b.collectorBytes {
		return
	}
	b.collectorBytes = limit
	debug.SetMemoryLimit(limit)
}

// collectorLimit returns three quarters of the memory limit, less the id filter's growth. By default
// the heap grows to twice the live data, so a server would run out of memory with half of it unused.
// The last quarter is for the filter's first leastFilterBytes, for fragmentation and for what is
// allocated during a collection.
//
// The heap keeps a quarter even beside an oversized index_filter_mib, or the collector would never
// rest. Growth counts in whole MiB, because changing the limit stops the world.
func (b *Budget) collectorLimit(mappedBytes int64) int64 {
	growthMiB := max(0, mappedBytes-leastFilterBytes) >> 20
	quarter := b.limitBytes / 4
	return max(3*quarter-growthMiB<<20, quarter)
}
