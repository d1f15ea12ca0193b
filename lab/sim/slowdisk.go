package sim

import (
	"slices"

	"raftbank/internal/core/shard"
)

// A leader hands leadership to a follower if its own disk is slow, meaning that syncs take 100 ms
// or more (docs/operate/troubleshoot.md). It also hands over to its cluster's preferred
// leader, which is chosen to spread the leaders over the machines. Neither kind of handover may
// lose or repeat a request that is in flight.
//
// The fault "slow-disk" provokes both kinds. It adds 100 to 250 ms to every sync of some servers,
// which is too little to cause an election. It happens only if Options.Faults names it.

// slowDiskHandovers names the report's count of attempts to hand leadership over because the
// leader's disk is slow.
const slowDiskHandovers = "handovers from a slow disk"

// spreadingHandovers names the report's count of attempts to hand leadership to a preferred leader.
const spreadingHandovers = "handovers to a preferred leader"

// preferredLeader gives each cluster a preferred leader if disks may be slow, so that the two kinds
// of handover interact. Otherwise it returns 0, which means no preference.
func (s *server) preferredLeader(t *shard.Topology, id shard.ID) shard.ServerID {
	if !slices.Contains(s.w.o.Faults, string(faultSlowDisk)) {
		return 0
	}
	servers := t.Cluster(id).Servers
	return servers[int(id)%len(servers)].ID
}

// collectCounter moves a counter of the replica to the counts of the run.
func (s *server) collectCounter(counter, name string) {
	if n := s.machine.Group.Counters[counter]; n > 0 {
		s.w.count("bank", name, int(n))
		delete(s.machine.Group.Counters, counter)
	}
}

// slowDiskUs returns how much longer a sync takes, and collects the replica's count of handovers.
func (s *server) slowDiskUs() int64 {
	if !slices.Contains(s.w.o.Faults, string(faultSlowDisk)) || s.machine == nil {
		return 0
	}
	s.collectCounter("slow_disk_handovers", slowDiskHandovers)
	s.collectCounter("spreading_handovers", spreadingHandovers)
	// Whether a server's disk is slow is decided again for each interval of this length.
	const lastsUs = 15 * second
	intervalSeed := s.w.o.Seed<<24 ^ uint64(s.w.now/lastsUs)<<8 ^ uint64(s.id)
	if s.w.faultsStopped || !newRandom(intervalSeed, "slow disk").chance(0.4) {
		return 0
	}
	s.w.countFault(faultSlowDisk)
	return s.rng.between(100*millisecond, 250*millisecond)
}

// slowLogSyncs returns how often the log was synced, or 0 unless a scenario has slowed the disk.
func (s *server) slowLogSyncs() uint64 {
	if s.extraSyncUs == 0 || s.log == nil {
		return 0
	}
	return s.log.Written().Syncs
}

// awaitMark blocks the process for the sync of a mark block, which the event loop writes itself and
// not through a Write step. It then calls do, and resumes.
func (s *server) awaitMark(do func()) {
	s.writing = true
	s.after(s.extraSyncUs, func() {
		do()
		s.finishWrite()
	})
}
