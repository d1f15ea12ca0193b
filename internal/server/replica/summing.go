package replica

import (
	"slices"

	"raftbank/internal/server/view"
	"raftbank/internal/serverapi/query"
)

// After summing a block, a busy server pauses for sumPauseFactor times as long as the job took, but
// for at most a second.
const (
	sumPauseFactor   = 4
	maxSumPauseTicks = 20
)

// summing paces the jobs of a view.CacheWarmer. An idle server starts one per tick. A busy server
// pauses between jobs, but still sums rows twice as fast as they are written.
type summing struct {
	warmer     view.CacheWarmer
	active     bool   // a job is queued or running
	startRows  uint64 // length of the history when the last job was queued
	pauseTicks int    // remaining length of the pause
}

// tick queues a job if one is due.
func (s *summing) tick(r *Replica) {
	if r.options.Zones == nil || r.Group.DiskNearlyFull() { // a full disk takes no sums
		return
	}
	if s.active {
		s.pauseTicks = min(s.pauseTicks+sumPauseFactor, maxSumPauseTicks)
		return
	}
	s.pauseTicks = max(0, s.pauseTicks-1)
	v := view.View{State: r.state, SumStore: r.options.SumStore, ScanBudget: r.options.Limits.ScanBudget}
	written := r.state.RowCount() - s.startRows
	resting := s.pauseTicks > 0 && written > 0 && written < v.BlockRows()/2
	// A running trial balance is probably reading the same block.
	if resting || slices.ContainsFunc(r.jobs.pools[scanPool].running, runsTrialBalance) {
		return
	}
	if sum := s.warmer.Next(&v, r.options.Zones); sum != nil {
		s.start(r, sum)
	}
}

func (s *summing) start(r *Replica, sum *view.SumJob) {
	s.active = true
	s.startRows = r.state.RowCount()
	s.pauseTicks = sumPauseFactor
	r.jobs.pools[sumPool].add(0, &job{run: sum.Run, done: func() {
		s.active = false
		s.warmer.Done(sum)
	}})
}

func runsTrialBalance(w *Worker) bool { return w.jobs[0].kind == query.TrialBalance.Number }
