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
	Prepared    int    // prepared transfers; 0 means the default
	StateBytes  uint64 // accounts and holds; 0 means no limit
	SearchBytes int64  // the search index; 0 means the default
	Filter      *Budget
}

// ConfigureServer sets up the garbage collector for a server, and returns that server's limits.
func ConfigureServer(s Sharing) Limits {
	limit := Limit()
	filter := applyBudget(limit, s)
	setHeadroom(gcPercent)
	return Limits{
		Prepared:    preparedLimit(limit),
		StateBytes:  stateLimit(limit),
		SearchBytes: searchMemory(limit),
		Filter:      filter,
	}
}

// ConfigureClientServer sets up the garbage collector for a client server.
func ConfigureClientServer() { setHeadroom(clientGCPercent) }

// Limit returns the smallest memory limit, in bytes, that Linux sets for this process, for its
// cgroup or for an ancestor of that. It returns 0 if none is known.
func Limit() uint64 {
	cgroup, _ := memlimit.FromCgroup()          // 0 without a limit, and on other systems
	text, _ := os.ReadFile("/proc/self/limits") // other systems have no such file
	var data uint64
	if m := regexp.MustCompile(`Max data size +(\d+)`).FindSubmatch(text); m != nil {
		data, _ = strconv.ParseUint(string(m[1]), 10, 64)
	}
	return lowerLimit(cgroup, data)
}

// lowerLimit returns the lower of two limits, where 0 means none.
func lowerLimit(a, b uint64) uint64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// stateLimit returns how much memory a server's accounts and holds may take: half of its memory
// limit or of the machine's memory, whichever is less. The rest is for prepared transfers, caches and
// requests. It returns 0 if neither is known.
func stateLimit(limit uint64) uint64 {
	machine, _ := memlimit.FromSystem() // 0 if it is not known
	return lowerLimit(limit, machine) / 2
}

// preparedLimit returns how many prepared transfers a server with a memory limit may accept, or 0
// if the default fits. Prepared transfers pile up while another cluster is down, and must not make
// this cluster run out of memory.
func preparedLimit(limit uint64) int {
	// A plain prepared transfer takes up to 1.7 KiB. The rest is for accounts and caches.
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
