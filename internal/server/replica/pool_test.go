package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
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
	return &pooledReads{r: r}
}

func (p *pooledReads) read(name string, conn uint64, items int) *shortRead {
	j := &Job{calls: []call{{conn: conn}}, run: func(*ledger.Archive) {}, done: func() { p.done = append(p.done, name) }}
	return &shortRead{Job: j, items: items}
}

func (p *pooledReads) add(pool, times int, read func() *shortRead) {
	for range times {
		s := read()
		p.r.jobs.pools[pool].add(quota.HolderOf("", s.calls[0].conn), 0, s)
	}
}

func (p *pooledReads) startAll() (jobs []*Job) {
	for j := p.r.NextJob(); j != nil; j = p.r.NextJob() {
		jobs = append(jobs, j)
	}
	return jobs
}

func TestHoldersShareAPoolByItems(t *testing.T) {
	p := newPooledReads()
	p.add(pagePool, 3, func() *shortRead { return p.read("long", 1, 60) })
	p.add(pagePool, 4, func() *shortRead { return p.read("short", 2, 20) })
	runShortReads(p.r)
	require.Equal(t, []string{"long", "short", "short", "short", "long", "short", "long"}, p.done)
	require.Equal(t, poolBytes, p.r.jobs.pools[pagePool].quota.Free())
}

func TestOneJobServesSeveralReadsUnlessItsTimeIsUp(t *testing.T) {
	for slow, want := range map[bool]int{false: 5, true: 1} {
		p := newPooledReads()
		p.add(pagePool, 5*poolWorkers, func() *shortRead { return p.read("", 1, 1) })
		j := p.r.NextJob()
		j.TimeIsUp = func() bool { return slow }
		j.Run()
		p.r.JobDone(j)
		require.Len(t, p.done, want)

		runShortReads(p.r)
		require.Len(t, p.done, 5*poolWorkers)
	}
}

func TestReadThatReturnsToTheQueueKeepsItsPlace(t *testing.T) {
	p := newPooledReads()
	p.add(pagePool, 2*poolWorkers, func() *shortRead { return p.read("early", 1, 1) })
	jobs := p.startAll()
	p.add(pagePool, 1, func() *shortRead { return p.read("late", 1, 1) })
	for _, j := range jobs {
		j.TimeIsUp = func() bool { return true }
		j.Run()
		p.r.JobDone(j)
	}
	runShortReads(p.r)
	require.Equal(t, "late", p.done[2*poolWorkers])
}

func TestSingleLookupPassesItsHoldersBatch(t *testing.T) {
	p := newPooledReads()
	pool, c := &p.r.jobs.pools[oldIDPool], call{conn: 1}
	p.r.queueLookups(pool, c, 0, []*shortRead{p.read("batch", 1, 4), p.read("batch", 1, 4)})
	p.r.queueLookups(pool, c, 0, []*shortRead{p.read("single", 1, 1)})
	runShortReads(p.r)
	require.Equal(t, []string{"single", "batch", "batch"}, p.done)
}

func TestBacklogOfIDChecksGetsMostOfTheDisk(t *testing.T) {
	p := newPooledReads()
	p.add(pagePool, 10, func() *shortRead { return p.read("", 1, 20) })
	p.add(idCheckPool, checkBacklog, func() *shortRead { return p.read("", 1, idsPerRead) })
	p.startAll()
	require.Equal(t, checkWorkers, p.r.jobs.pools[idCheckPool].workers)
	require.Equal(t, 1, p.r.jobs.pools[pagePool].workers)
}

func TestReadsWaitWhileTheirRepliesAreUnread(t *testing.T) {
	p := newPooledReads()
	unsent := map[uint64]int{1: maxUnsentBytes + 1}
	p.r.options.Unsent = func(conn uint64) int { return unsent[conn] }
	p.add(pagePool, 1, func() *shortRead { return p.read("deaf", 1, 1) })
	p.add(pagePool, 1, func() *shortRead { return p.read("other", 2, 1) })
	runShortReads(p.r)
	require.Equal(t, []string{"other"}, p.done)

	// The read is dropped with its connection.
	p.r.jobs.close(1)
	require.Equal(t, poolBytes, p.r.jobs.pools[pagePool].quota.Free())
}

func TestPoolHasRoomForAllReadersOfAClientServer(t *testing.T) {
	const readers = 4096
	p := newPooledReads()
	p.add(pagePool, 10*readers, func() *shortRead { return p.read("", 1, 20) })
	queued := len(p.r.jobs.pools[pagePool].queued)
	require.Greater(t, queued, readers)
	require.Less(t, queued, 10*readers)
}
