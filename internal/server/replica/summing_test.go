package replica

import (
	"math"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/sumstore"
)

// newSummingScanner returns a leader that has some blocks of 8 rows to add up.
func newSummingScanner(t *testing.T) scanner {
	s := newScanner(t)
	for n := range byte(40) {
		s.transfer(transfer{id: 1 + n, from: shard.Account(1 + n), to: 600, amount: 1}.record())
	}
	s.r.options.Limits.ScanBudget = 8
	s.r.options.SumStore = sumstore.New(vfs.NewMem(), "/", datadir.Identity{})
	s.r.options.Zones = func(string, *ledger.RecordedOffsets, int64) ledger.Calendar { return nil }
	return s
}

// jobsIn runs the jobs of some ticks, and returns their number.
func (s scanner) jobsIn(ticks int) (n int) {
	for range ticks {
		s.tick(1)
		n += s.finish(s.r.NextWorker())
	}
	return n
}

func TestBackgroundSumsPauseOnlyDuringPayments(t *testing.T) {
	s := newSummingScanner(t)
	id := byte(100)
	for i, step := range []struct{ payments, ticks, jobs int }{
		{payments: 0, ticks: 2, jobs: 2},
		{payments: 1, ticks: sumPauseFactor - 1, jobs: 0},
		{payments: 0, ticks: 1, jobs: 1},
		{payments: 4, ticks: 1, jobs: 1}, // half a block of new rows ends the pause
	} {
		for range step.payments {
			id++
			s.transfer(transfer{id: id, from: 600, to: 1, amount: 1}.record())
		}
		require.Equal(t, step.jobs, s.jobsIn(step.ticks), "step %d", i)
	}

	// In the end, each block of eight rows has had one job.
	got, want := 4+s.jobsIn(30), int(s.r.state.RowCount()/8)
	require.Equal(t, want, got)
}

func TestBackgroundSumsDelayNoOtherJob(t *testing.T) {
	s := newSummingScanner(t)
	s.tick(1)
	s.r.Background(func(*ledger.Archive) {}, func() {})
	s.statement(1)
	for i := range 3 {
		require.NotNil(t, s.r.NextWorker(), "only %d jobs run", i)
	}
}

func TestBackgroundSumsDoNotCrossASplit(t *testing.T) {
	s := newSummingScanner(t)
	q := serverapi.ReportQuery{To: math.MaxUint16, KnownNs: s.r.state.TimeNs(), End: 8}

	// A job runs before the split, and is completed only after it.
	s.tick(1)
	job := s.r.NextWorker()
	job.Run()
	s.split(1)
	firstBlock := func() []byte {
		n := s.call(s.r.options.Server, query.TrialBalance.With(query.ReportArgs{Query: query.Encode(q)}).Message(wire.Header{}, false))
		s.jobsIn(1)
		reply := s.onlyReply(n)
		require.Equal(t, wire.StatusOK, reply.Status, "the report")
		return reply.Body
	}

	// Its outdated sums do not change the report.
	store := s.r.options.SumStore
	s.r.options.SumStore = nil
	want := firstBlock()
	s.r.options.SumStore = store
	s.r.WorkerDone(job)
	require.Equal(t, string(want), string(firstBlock()))
	require.NotZero(t, s.jobsIn(30), "nothing is added up after the split")
}
