package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// scanner sends scans to a leader, whose jobs run only when the test says so.
type scanner struct {
	*bank
	r *Replica
}

func newScanner(t *testing.T) scanner {
	b := newBank(t).boot()
	return scanner{b, b.replicas[b.leader(1)]}
}

// statement asks for all lines of an account, and returns the request's number.
func (s scanner) statement(a shard.Account) uint64 {
	n := s.call(s.r.options.Server, query.Period.With(query.PeriodArgs{Account: a, Limit: 10, Period: query.Interval{ToNs: int64(1) << 62}}).Message(wire.Header{}, false))
	s.settle()
	return n
}

// finish runs a worker, and then all queued jobs. It returns the number of jobs.
func (s scanner) finish(j *Worker) (n int) {
	for ; j != nil; j = s.r.NextWorker() {
		j.Run()
		s.r.WorkerDone(j)
		n += j.ran
	}
	s.settle()
	require.Equal(s.t, poolBytes, s.r.jobs.pools[scanPool].quota.Free())
	return n
}

func (s scanner) keepalivesIn(ticks int) int {
	before := len(s.replies[0])
	s.tick(ticks)
	return len(s.replies[0]) - before
}

func TestKeepalivesDuringAScan(t *testing.T) {
	s := newScanner(t)
	s.statement(1)
	s.tick(keepaliveTicks)

	// The client gets keepalives while its scan is queued, and while it runs.
	require.Equal(t, 10, s.keepalivesIn(10*keepaliveTicks))
	job := s.r.NextWorker()
	require.Equal(t, 10, s.keepalivesIn(10*keepaliveTicks))

	// They end with the answer.
	s.finish(job)
	require.Zero(t, s.keepalivesIn(10*keepaliveTicks))
}

func TestPartitionedLeaderSendsNoKeepalives(t *testing.T) {
	s := newScanner(t)
	s.statement(1)
	s.cut[s.r.options.Server] = true
	s.tick(keepaliveTicks)
	n := s.keepalivesIn(2 * keepaliveTicks)
	require.Zero(t, n)
	require.True(t, s.r.Group.IsLeader())
}

func TestCopiesOfAQueryShareAScan(t *testing.T) {
	s := newScanner(t)
	want := map[uint64]string{s.statement(1): "10"}
	running := s.r.NextWorker()
	want[s.statement(1)] = "10"
	wantResult(t, s.transfer(transfer{id: 1, from: 1, to: 2, amount: 1}.record()), "committed")

	// The running scan is too old for this request, which therefore queues a new scan. The next
	// identical request shares that scan and brings it up to date.
	want[s.statement(1)] = "8"
	wantResult(t, s.transfer(transfer{id: 2, from: 1, to: 2, amount: 1}.record()), "committed")
	want[s.statement(1)] = "8"
	want[s.statement(2)] = "12"
	require.Equal(t, 3, s.finish(running), "scans that ran")
	for request, balance := range want {
		page, err := view.Decode[serverapi.Period](s.onlyReply(request).Body)
		require.NoError(t, err, "request %d", request)
		require.Equal(t, balance, page.ClosingBalance, "request %d", request)
	}
}

func TestScansOfAClosedConnectionAreDropped(t *testing.T) {
	s := newScanner(t)

	// One scan runs, one is queued, and one is not admitted yet.
	first := s.statement(1)
	running := s.r.NextWorker()
	s.statement(2)
	s.cut[s.r.options.Server] = true
	s.call(s.r.options.Server, query.PastAccounts.With(query.PastAccountsArgs{Accounts: []shard.Account{3}}).Message(wire.Header{}, true))
	s.settle() // it waits for its read index

	// Closing the connection ends the keepalives and the waiting read.
	s.r.CloseConn(1)
	clear(s.cut)
	n := s.keepalivesIn(4 * keepaliveTicks)
	require.Zero(t, n)
	require.Zero(t, s.r.reads.waiting)

	// Only the running scan completes, and it sends no reply.
	n = s.finish(running)
	require.Equal(t, 1, n)
	require.Empty(t, s.replies[first])
}

func TestQueuedScansExpire(t *testing.T) {
	s := newScanner(t)
	first := s.statement(1)
	running := s.r.NextWorker()
	second := s.statement(2)

	// The running scan outlasts the timeout, but the queued one never runs.
	s.tick(jobTimeoutTicks)
	n := s.finish(running)
	require.Equal(t, 1, n)
	require.Equal(t, wire.StatusOK, s.onlyReply(first).Status)
	require.Equal(t, wire.StatusBusy, s.onlyReply(second).Status)
}
