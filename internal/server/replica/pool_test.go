package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
	"raftbank/internal/support/quota"
)

// pooledReads queues named reads on a replica that has nothing but its pools.
type pooledReads struct {
	r    *Replica
	done []string
}

func newPooledReads() *pooledReads {
	r := &Replica{state: ledger.New(1)}
	r.jobs.init()
	r.queries.init(r.state)
	return &pooledReads{r: r}
}

func (p *pooledReads) read(name string, conn uint64, items int) *job {
	return &job{
		calls: []call{{conn: conn}}, owner: owner{holder: quota.HolderOf("", conn)}, items: items,
		run: func(*ledger.Archive) {}, done: func() { p.done = append(p.done, name) },
	}
}

func (p *pooledReads) add(id poolID, times int, read func() *job) {
	for range times {
		p.r.jobs.pools[id].add(0, read())
	}
}

func (p *pooledReads) startAll() (jobs []*Worker) {
	for j := p.r.NextWorker(); j != nil; j = p.r.NextWorker() {
		jobs = append(jobs, j)
	}
	return jobs
}

func TestHoldersShareAPoolByItems(t *testing.T) {
	p := newPooledReads()
	p.add(pagePool, 3, func() *job { return p.read("long", 1, 60) })
	p.add(pagePool, 4, func() *job { return p.read("short", 2, 20) })
	runPages(p.r)
	require.Equal(t, []string{"long", "short", "short", "short", "long", "short", "long"}, p.done)
	require.Equal(t, poolBytes, p.r.jobs.pools[pagePool].quota.Free())
}

func TestOneWorkerRunsSeveralJobsUnlessItsTimeIsUp(t *testing.T) {
	for slow, want := range map[bool]int{false: 5, true: 1} {
		p := newPooledReads()
		p.add(pagePool, 5*limitsOfPools[pagePool].workers, func() *job { return p.read("", 1, 1) })
		j := p.r.NextWorker()
		j.TimeIsUp = func() bool { return slow }
		j.Run()
		p.r.WorkerDone(j)
		require.Len(t, p.done, want)

		runPages(p.r)
		require.Len(t, p.done, 5*limitsOfPools[pagePool].workers)
	}
}

func TestWorkersTakeSingleJobsWhileTheDiskIsSlow(t *testing.T) {
	p := newPooledReads()
	p.add(pagePool, 30, func() *job { return p.read("", 1, 1) })
	runWorker := func(slow bool) (taken int) {
		w := p.r.NextWorker()
		w.TimeIsUp = func() bool { return slow }
		w.Run()
		p.r.WorkerDone(w)
		return len(w.jobs)
	}
	require.Equal(t, 10, runWorker(true))
	require.Equal(t, 1, runWorker(true))

	// One quick job ends that.
	require.Equal(t, 1, runWorker(false))
	require.Equal(t, 9, runWorker(false))
}

func TestJobThatReturnsToTheQueueKeepsItsPlace(t *testing.T) {
	p := newPooledReads()
	p.add(pagePool, 2*limitsOfPools[pagePool].workers, func() *job { return p.read("early", 1, 1) })
	jobs := p.startAll()
	p.add(pagePool, 1, func() *job { return p.read("late", 1, 1) })
	for _, j := range jobs {
		j.TimeIsUp = func() bool { return true }
		j.Run()
		p.r.WorkerDone(j)
	}
	runPages(p.r)
	require.Equal(t, "late", p.done[2*limitsOfPools[pagePool].workers])
}

func TestSingleLookupPassesItsHoldersBatch(t *testing.T) {
	p := newPooledReads()
	pool, c := &p.r.jobs.pools[oldIDPool], call{conn: 1}
	p.r.queueLookups(pool, c, 0, []*job{p.read("batch", 1, 4), p.read("batch", 1, 4)})
	p.r.queueLookups(pool, c, 0, []*job{p.read("single", 1, 1)})
	runPages(p.r)
	require.Equal(t, []string{"single", "batch", "batch"}, p.done)
}

func TestBacklogOfIDChecksGetsMostOfTheDisk(t *testing.T) {
	p := newPooledReads()
	p.add(pagePool, 10, func() *job { return p.read("", 1, 20) })
	p.add(idCheckPool, checkBacklog, func() *job { return p.read("", 1, idsPerJob) })
	p.startAll()
	require.Len(t, p.r.jobs.pools[idCheckPool].running, 8)
	require.Len(t, p.r.jobs.pools[pagePool].running, 1)
}

func TestReadsWaitWhileTheirRepliesAreUnread(t *testing.T) {
	p := newPooledReads()
	unsent := map[uint64]int{1: maxUnsentBytes + 1}
	p.r.options.Unsent = func(conn uint64) int { return unsent[conn] }
	p.add(pagePool, 1, func() *job { return p.read("deaf", 1, 1) })
	p.add(pagePool, 1, func() *job { return p.read("other", 2, 1) })
	runPages(p.r)
	require.Equal(t, []string{"other"}, p.done)

	// The read is dropped with its connection.
	p.r.jobs.close(1)
	require.Equal(t, poolBytes, p.r.jobs.pools[pagePool].quota.Free())
}

func TestPoolHasRoomForAllReadersOfAClientServer(t *testing.T) {
	const readers = 4096
	p := newPooledReads()
	p.add(pagePool, 10*readers, func() *job { return p.read("", 1, 20) })
	queued := len(p.r.jobs.pools[pagePool].queued)
	require.Greater(t, queued, readers)
	require.Less(t, queued, 10*readers)
}

func TestOneTokenLeavesAWorkerForOtherSearches(t *testing.T) {
	p := newPooledReads()
	p.add(searchPool, 100, func() *job { return p.read("greedy", 1, 0) })
	require.Len(t, p.startAll(), 2)

	// Another token's search and the server's own job start at once.
	p.add(searchPool, 1, func() *job { return p.read("other", 2, 0) })
	p.r.Background(func(*ledger.Archive) {}, func() {})
	require.Len(t, p.startAll(), 2)
}

func TestShortPageDoesNotWaitForLongOnes(t *testing.T) {
	b := newBank(t).boot()
	r := b.replicas[b.leader(1)]
	ask := func(conn uint64, lines uint32) {
		r.StepClient(conn, query.Statement.With(query.StatementArgs{Account: 1, Limit: lines}).Message(wire.Header{Request: 1, Shard: 1, Placement: 1}, false))
		r.Turn(0)
		r.Persisted()
	}

	// Long pages occupy every worker that they can get, and never end.
	for range 16 {
		ask(1, 1000)
	}
	for r.NextWorker() != nil {
	}

	ask(2, 20)
	w := r.NextWorker()
	require.NotNil(t, w)
	require.Equal(t, uint64(2), w.jobs[0].calls[0].conn)
}
