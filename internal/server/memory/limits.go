package memory

import (
	"cmp"
	"os"
	"regexp"
	"strconv"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"raftbank/internal/server/daemon"
)

// Sharing describes the servers that run on one machine.
type Sharing struct {
	Servers    int  // how many there are; at least 1
	Supervised bool // one process has started them all, so they are in its cgroup
}

// Limits are the limits that follow from a server's memory.
type Limits struct {
	Prepared int // prepared transfers; 0 means the default
	// StateBytes is how much accounts and holds may take before new accounts are refused, and
	// HoldStateBytes before new holds are. 0 means no limit.
	StateBytes, HoldStateBytes uint64
	SearchBytes                int64 // the search index; 0 means the default
	Filter                     *Budget
}

// ConfigureServer sets up the garbage collector for a server, and returns that server's limits.
func ConfigureServer(s Sharing) Limits {
	b := readBounds()
	limits := b.serverLimits(s)
	limits.Filter = applyBudget(b.process(), s)
	setHeadroom(sharedGCPercent(b.share(s)))
	return limits
}

// ConfigureClientServer sets up the garbage collector for a client server.
func ConfigureClientServer() { setHeadroom(clientGCPercent) }

// Limit returns the smallest memory limit, in bytes, that Linux sets for this process, for its
// cgroup or for an ancestor of that. It returns 0 if none is known.
func Limit() uint64 { return readBounds().process() }

// bounds are the amounts of memory, in bytes, that this process cannot exceed. Each is 0 if there is
// none, or if it is not known.
type bounds struct {
	cgroup  uint64
	data    uint64 // ulimit -d, which each process has for itself
	machine uint64
}

func readBounds() (b bounds) {
	b.cgroup, _ = memlimit.FromCgroup()
	b.machine, _ = memlimit.FromSystem()
	text, _ := os.ReadFile("/proc/self/limits") // other systems have no such file
	if m := regexp.MustCompile(`Max data size +(\d+)`).FindSubmatch(text); m != nil {
		b.data, _ = strconv.ParseUint(string(m[1]), 10, 64)
	}
	return b
}

func (b bounds) process() uint64 { return lowerLimit(b.cgroup, b.data) }

// share returns a server's part of a cgroup that it shares with other servers, and otherwise 0.
// Their supervisor gets a part too, because it is the client server.
func (b bounds) share(s Sharing) uint64 {
	if !s.Supervised || s.Servers == 1 {
		return 0
	}
	return b.cgroup / uint64(s.Servers+1)
}

// serverLimits applies a server's share to what grows permanently. The limits of payments ignore the
// share, so that a bank that has outgrown it still pays.
func (b bounds) serverLimits(s Sharing) Limits {
	own := lowerLimit(b.process(), b.share(s))
	return Limits{
		Prepared:       preparedLimit(b.process()),
		StateBytes:     stateLimit(lowerLimit(own, b.machine)),
		HoldStateBytes: stateLimit(lowerLimit(b.process(), b.machine)),
		SearchBytes:    searchMemory(own),
	}
}

// lowerLimit returns the lower of two limits, where 0 means none.
func lowerLimit(a, b uint64) uint64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// stateLimit returns how much of a server's memory its accounts and holds may take. The rest is for
// prepared transfers, caches and requests.
func stateLimit(memoryBytes uint64) uint64 { return memoryBytes / 2 }

// preparedLimit returns how many prepared transfers a server with a memory limit may accept, or 0
// if the default fits. Prepared transfers pile up while another cluster is down, and must not make
// this cluster run out of memory.
func preparedLimit(limit uint64) int {
	// A plain prepared transfer takes 700 bytes of live data, and up to 1.7 KiB with garbage and
	// checkpoints, measured on Linux with a million of them. The rest is for accounts and caches.
	const bytesEach = 4 << 10
	if limit/bytesEach >= 1_000_000 {
		return 0
	}
	return int(limit / bytesEach)
}

// searchMemory returns the memory for the search index of a server with a memory limit, or 0 if the
// default fits. With less, the index writes smaller segments.
func searchMemory(limit uint64) int64 {
	const share, leastBytes = 32, 2 << 20
	if limit == 0 || limit/share >= daemon.DefaultSearchBytes {
		return 0
	}
	return max(int64(limit/share), leastBytes)
}
