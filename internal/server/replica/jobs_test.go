package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

// One caller's scans are limited and run one at a time, so they delay no other caller.
func TestScansAreSharedAmongCallers(t *testing.T) {
	b := newBank(t).boot()
	a := newAsker(b, b.leader(1))
	var scan *wire.QueryRequest

	// Connection 1 asks for 80 scans. Connections 2 and 3 ask for one each.
	for i := range 4 {
		scan = query.PastAccounts.With(query.PastAccountsArgs{Accounts: []shard.Account{shard.Account(1 + i)}}).Message(wire.Header{}, false)
		a.ask(1, 20, scan)
		a.turn()
	}
	a.ask(2, 1, scan)
	a.ask(3, 1, scan)
	a.turn()

	// Two scans start, only one of them for connection 1. Its requests beyond half of the queue are
	// refused.
	first, second := a.r.NextWorker(), a.r.NextWorker()
	require.Equal(t, uint64(1), first.jobs[0].calls[0].conn)
	require.NotEqual(t, uint64(1), second.jobs[0].calls[0].conn)
	require.Nil(t, a.r.NextWorker())
	require.Equal(t, 80-maxQueuedScans/2, a.refused[1])
	require.Empty(t, a.ok)

	// Connection 1 closes. The other two are answered, and the whole quota is free again.
	a.r.CloseConn(1)
	for _, j := range []*Worker{first, second} {
		j.Run()
		a.r.WorkerDone(j)
	}
	third := a.r.NextWorker()
	third.Run()
	a.r.WorkerDone(third)
	a.turn()
	require.Zero(t, a.ok[1])
	require.Equal(t, 1, a.ok[2])
	require.Equal(t, 1, a.ok[3])
	require.Nil(t, a.r.NextWorker())
	require.Equal(t, poolBytes, a.r.jobs.pools[scanPool].quota.Free())
}

// A scan that a split overtakes would report that an account which has moved did not exist.
func TestScanDoesNotCrossASplit(t *testing.T) {
	b := newBank(t).boot()
	leader := b.leader(1)
	n := b.call(leader, query.PastAccounts.With(query.PastAccountsArgs{Accounts: []shard.Account{600}}).Message(wire.Header{}, false))
	b.tick(1)
	b.split(1)
	job := b.replicas[leader].NextWorker()
	job.Run()
	b.replicas[leader].WorkerDone(job)
	b.tick(1)
	b.wantWrongShard("the scan", b.onlyReply(n), 2)
}
