package sim

import "slices"

// A bank that runs short of resources must refuse new work instead of crashing. A leader refuses
// new accounts and holds that would exceed its memory limit, and a nearly full disk can make a
// cluster refuse new transfers (docs/operate/sizing.md).
//
// The fault "scarce" provokes both refusals, while the usual checkers watch the outcomes. It gives
// servers a small memory limit, and sometimes reports that only 1% of a disk is free, or 4%,
// which still admits captures and releases. Writes to that disk succeed. The fault happens only if
// Options.Faults names it.

// scarceIntervalUs is the time between draws of whether a disk is nearly full.
const scarceIntervalUs = 3 * second

// refusedForMemory names the report's count of accounts and holds that leaders have refused for
// lack of memory.
const refusedForMemory = "refused for lack of memory"

func (w *world) scarce() bool { return slices.Contains(w.o.Faults, string(faultScarce)) }

// stateBytes returns the memory limit for accounts and holds, which fits the founding accounts and
// a few more. Without the fault, it returns 0, which means no limit.
func (s *server) stateBytes() uint64 {
	if !s.w.scarce() {
		return 0
	}
	const foundingBytes = 280 // the memory allowed for each founding account
	founding := s.config.Founding().Clusters[0].Range.Len()
	return founding*foundingBytes + 1000*uint64(1+newRandom(s.w.o.Seed, "memory").IntN(8))
}

// measureDisk reports the free disk space to the replica, as the daemon does, and collects the
// replica's count of refusals for lack of memory.
func (s *server) measureDisk() {
	if !s.w.scarce() || s.machine == nil {
		return
	}
	if n := s.machine.Group.Counters["refused_for_memory"]; n > 0 {
		s.w.count("bank", refusedForMemory, int(n))
		delete(s.machine.Group.Counters, "refused_for_memory")
	}
	const size = 1 << 30
	free := uint64(size / 2)
	// This seed gives the same draw for one server throughout an interval.
	intervalSeed := s.w.o.Seed<<24 ^ uint64(s.w.now/scarceIntervalUs)<<8 ^ uint64(s.id)
	rng := newRandom(intervalSeed, "disk")
	if !s.w.faultsStopped && rng.chance(0.3) {
		free = size / 100
		if rng.chance(0.5) {
			free = size / 25
		}
		if !s.machine.Group.DiskNearlyFull() {
			s.w.countFault(faultScarce)
		}
	}
	s.machine.Group.SetDisk(free, size)
}
