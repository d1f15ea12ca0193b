package sim

import (
	"iter"
	"path"
	"slices"
	"strings"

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
	if s.rng.chance(0.05) { // long enough for a handover to a follower in cooldown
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

// startUntilRead runs a job up to the middle of its first read of the history, if it makes one, and
// returns a function that runs the rest after jobUs. Meanwhile, the server may erase, repair or pack
// that file. The job is a coroutine, so the run stays deterministic. If it held a lock that the event
// loop needs, the simulator itself would block.
func (s *server) startUntilRead(job func(), jobUs int64) (finish func()) {
	resume, abandon := iter.Pull(func(suspend func(struct{}) bool) {
		s.disk.hang = func() {
			s.w.count("bank", "jobs suspended in a read", 1)
			if !suspend(struct{}{}) {
				panic(crashSignal{})
			}
		}
		job()
	})
	s.w.after(jobUs+1, func() {
		defer func() { _ = recover() }() // the job of a process that has died ends with a crashSignal
		abandon()
	})
	defer func() { s.disk.hang = nil }()
	resume()
	return func() { resume() }
}

// isHistory reports whether f is a history file. A packed one keeps the name that it was opened with.
func (f *file) isHistory() bool {
	name := path.Base(f.name)
	return strings.HasPrefix(name, "history-") || name == "PACKING.tmp"
}

// readAndHang is ReadAt with a call of disk.hang between the two halves, so a write can tear it.
func (f *file) readAndHang(p []byte, off int64) (int, error) {
	hang := f.disk.hang
	f.disk.hang = nil
	half, err := f.ReadAt(p[:len(p)/2], off)
	if err != nil {
		return half, err
	}
	hang()
	rest, err := f.ReadAt(p[half:], off+int64(half))
	return half + rest, err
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
