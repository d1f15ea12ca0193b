package sim

import "slices"

// With the fault "slow-disk", every sync of some servers is slow, but too fast to cause an election.
// The fault happens only if it is named, so recorded seeds are not affected.

// slowDiskHandovers is the count of the leaders that have tried to hand over because of their disks.
const slowDiskHandovers = "handovers from a slow disk"

// slowDiskUs returns how much longer a sync takes, and collects the replica's count of handovers.
func (s *server) slowDiskUs() int64 {
	if !slices.Contains(s.w.o.Faults, string(faultSlowDisk)) || s.machine == nil {
		return 0
	}
	if n := s.machine.Group.Counters["slow_disk_handovers"]; n > 0 {
		s.w.count("bank", slowDiskHandovers, int(n))
		delete(s.machine.Group.Counters, "slow_disk_handovers")
	}
	const lastsUs = 15 * second
	turn := s.w.o.Seed<<24 ^ uint64(s.w.now/lastsUs)<<8 ^ uint64(s.id)
	if s.w.calm || !newRandom(turn, "slow disk").chance(0.4) {
		return 0
	}
	s.w.struck(faultSlowDisk)
	return s.rng.between(100*millisecond, 250*millisecond)
}
