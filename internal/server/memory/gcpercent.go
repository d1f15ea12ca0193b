package memory

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// By default, Go lets the heap grow to twice the live data between two collections. Most of a large
// server's heap is accounts, which never become garbage and cost a collection little. So a heap
// that would exceed smallHeapBytes gets less headroom, down to leastGCPercent of the live data.
const (
	smallHeapBytes   = 320 << 20
	leastGCPercent   = 25
	defaultGCPercent = 100
)

// gcPercent is the headroomRule of a server.
func gcPercent(liveBytes uint64) int {
	percent := 100*smallHeapBytes/int64(max(1, liveBytes)) - 100
	return int(min(max(percent, leastGCPercent), defaultGCPercent))
}

// leastSharedGCPercent is the least headroom that a share of a cgroup causes. A small heap needs more
// than leastGCPercent, or collections would slow down payments.
const leastSharedGCPercent = 50

// sharedGCPercent returns the headroomRule of a server whose heap should stay within three quarters of
// its share of a cgroup. shareBytes is 0 if it shares none. The collector's memory limit is not used
// for this, because the collector would never rest once the live data had reached it.
func sharedGCPercent(shareBytes uint64) headroomRule {
	if shareBytes == 0 {
		return gcPercent
	}
	return func(liveBytes uint64) int {
		percent := int(75*shareBytes/max(1, liveBytes)) - 100
		return min(max(percent, leastSharedGCPercent), gcPercent(liveBytes))
	}
}

// The client server of a small bank has the opposite problem: with little live data, it would
// collect after every few hundred requests. So its heap may grow to clientHeapBytes, by up to
// mostGCPercent.
const (
	clientHeapBytes = 64 << 20
	mostGCPercent   = 400
)

// clientGCPercent is the headroomRule of a client server.
func clientGCPercent(liveBytes uint64) int {
	percent := 100*clientHeapBytes/int64(max(1, liveBytes)) - 100
	return int(min(max(percent, defaultGCPercent), mostGCPercent))
}

// headroomRule returns the value of GOGC for a heap with that much live data.
type headroomRule func(liveBytes uint64) int

// setHeadroom applies a rule for the rest of the process, unless the user has configured the
// garbage collector. It reports whether it does.
func setHeadroom(rule headroomRule) bool {
	if os.Getenv("GOGC") != "" || os.Getenv("GOMEMLIMIT") != "" {
		return false
	}
	rule.adjust(defaultGCPercent)
	return true
}

// adjust sets GOGC, whose value is current, and runs again after the next collection. Unlike
// a timer, that keeps up with a heap that grows fast and does not wake an idle server.
func (rule headroomRule) adjust(current int) {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	percent := rule(live[0].Value.Uint64())
	if percent != current {
		debug.SetGCPercent(percent)
	}
	garbage := new(*byte) // a pointer, so that it shares its allocation with nothing
	runtime.AddCleanup(garbage, rule.adjust, percent)
}
