package sim

import (
	"slices"

	"raftbank/internal/storage/store"
)

// A replica runs long scans of its history, such as those for a past balance, as background jobs on
// a snapshot. While a job runs, the replica applies further entries, and the client may retry its
// query. The fault "slow-jobs" makes such overlaps common. It happens only if Options.Faults names
// it.

// jobUs draws the duration of a background job. With the fault "slow-jobs", it can exceed a
// client's timeout for a silent server, and even the request's deadline.
func (s *server) jobUs() int64 {
	if s.w.faultsStopped || !slices.Contains(s.w.o.Faults, string(faultSlowJobs)) || s.rng.chance(0.7) {
		return s.rng.between(0, 4*s.w.plan.fsyncUs)
	}
	s.w.countFault(faultSlowJobs)
	us := s.rng.between(500*millisecond, 4*second)
	if s.rng.chance(0.05) { // long enough for a handover to a resting follower
		us += 12 * second
	}
	return s.w.capAtFaultsEnd(s.w.now+us) - s.w.now
}

// beginHungRead lets half of the jobs that take over a second spend that time in a single read of the
// history or of the search index, so that a leader may hand over. It returns nil for the others.
func (s *server) beginHungRead(jobUs int64) *store.Reads {
	if jobUs <= second || !slices.Contains(s.w.o.Faults, string(faultSlowJobs)) || s.rng.chance(0.5) {
		return nil
	}
	if s.rng.chance(0.3) {
		s.w.count("bank", "hung reads of the search index", 1)
		return s.searchReads.Begin()
	}
	s.w.count("bank", "hung reads", 1)
	return s.eventLoop.Store().Reads().Begin()
}

// reportLoopTime draws how much of the last tick the event loop has worked. Leaders thus alternate
// between lending time to lists and keeping them to their allowance.
func (s *server) reportLoopTime() {
	const tickNs = 50e6
	if r := s.eventLoop.Replica(); r != nil {
		workedNs := s.rng.between(0, tickNs)
		r.AddLoopTime(workedNs, tickNs-workedNs)
	}
}
