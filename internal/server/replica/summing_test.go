package replica

import (
	"bytes"
	"math"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/sumstore"
)

// newSummingScanner returns a leader that has some blocks of 8 rows to add up.
func newSummingScanner(t *testing.T) scanner {
	s := newScanner(t)
	for n := range byte(40) {
		s.transfer(record(1+n, shard.Account(1+n), 600, 1))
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
		n += s.finish(s.r.NextJob())
	}
	return n
}

func TestBackgroundSumsPauseOnlyDuringPayments(t *testing.T) {
	s := newSummingScanner(t)
	id := byte(100)
	for i, step := range []struct{ payments, ticks, jobs int }{
		{0, 2, 2},
		{1, sumPauseFactor - 1, 0},
		{0, 1, 1},
		{4, 1, 1}, // half a block of new rows ends the pause
	} {
		for range step.payments {
			id++
			s.transfer(record(id, 600, 1, 1))
		}
		if got := s.jobsIn(step.ticks); got != step.jobs {
			t.Errorf("step %d: %d jobs, want %d", i, got, step.jobs)
		}
	}
	if got, want := 4+s.jobsIn(30), int(s.r.state.RowCount()/8); got != want {
		t.Errorf("%d jobs for %d blocks", got, want)
	}
}

func TestBackgroundSumsDelayNoOtherJob(t *testing.T) {
	s := newSummingScanner(t)
	s.tick(1)
	s.r.Background(func(*ledger.Archive) {}, func() {})
	s.statement(1)
	for i := range 3 {
		if s.r.NextJob() == nil {
			t.Fatalf("only %d jobs run", i)
		}
	}
}

func TestBackgroundSumsDoNotCrossASplit(t *testing.T) {
	s := newSummingScanner(t)
	q := serverapi.ReportQuery{Span: ledger.Span{To: math.MaxUint16, KnownNs: s.r.state.TimeNs()}, End: 8}
	s.tick(1)
	job := s.r.NextJob()
	job.Run()
	s.split(1)
	firstBlock := func() []byte {
		n := s.call(s.r.options.Server, &wire.QueryRequest{Kind: query.TrialBalance.Number, Text: string(view.Encode(q))})
		s.jobsIn(1)
		reply := s.onlyReply(n)
		if reply.Status != wire.StatusOK {
			t.Fatalf("the report: %+v", reply)
		}
		return reply.Body
	}
	store := s.r.options.SumStore
	s.r.options.SumStore = nil
	want := firstBlock()
	s.r.options.SumStore = store
	s.r.JobDone(job)
	if got := firstBlock(); !bytes.Equal(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
	if s.jobsIn(30) == 0 {
		t.Error("nothing is added up after the split")
	}
}
