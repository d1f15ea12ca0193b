package store

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/raftlog"
	"raftbank/lab/fixtures/skip"
)

// replicaRun drives the log, store and checkpointer of one replica together, as a server does. Its
// random entries come from storeRun, and are added to the reference ledger once the log has them.
type replicaRun struct {
	*storeRun
	log          *raftlog.Log
	checkpointer *Checkpointer
	preparing    *raftlog.Preparation
	writing      *ledger.Entry // being appended, so the log may have it after a crash
	turns        int
	did          map[string]int
}

func newReplicaRun(t *testing.T, fs vfs.FS, seed uint64, did map[string]int) *replicaRun {
	r := &replicaRun{storeRun: newStoreRun(t, fs, NewMemoryTable(), seed), did: did}
	// The log has nothing yet, not even GENESIS.
	r.writing, r.entries, r.truth = r.entries[0], nil, ledger.New(1)
	return r
}

// text returns the placeholder data that the log stores for entry i.
func (r *replicaRun) text(i uint64) string { return fmt.Sprintf("entry %d %0*d", i, int(i%5)*60, 0) }

// start opens the store and the log as a server does, and replays the entries after the checkpoint.
func (r *replicaRun) start(fs *dyingFS) {
	r.t.Helper()
	var err error
	r.dir, err = datadir.Open(fs, testDir, testIdentity())
	require.NoError(r.t, err)
	require.NoError(r.t, r.dir.SetMembers([]uint64{1, 2, 3}))
	r.store, err = Open(r.dir, Options{Window: 8, Buckets: smallBuckets, CacheBytes: 8192, HistoryBytes: 3 * historyBlock,
		Table: func(string) (Table, error) { return dyingTable{r.table, fs}, nil }})
	require.NoError(r.t, err)
	at := r.store.Last()
	require.GreaterOrEqual(r.t, at.Index, r.durable.Index)
	r.log, err = raftlog.Open(r.dir, raftlog.Options{SegmentBytes: 4096, Voters: []uint64{1, 2, 3}, Start: at.Start, MemoryBytes: 1000})
	require.NoError(r.t, err)
	r.state, err = r.store.State(1)
	require.NoError(r.t, err)
	r.replay(at)
	r.checkpointer = NewCheckpointer(r.store, r.log, CheckpointerOptions{EveryBytes: 3000, MaxLogBytes: 3 * 4096})
	r.job, r.preparing = nil, nil
}

// replay checks the log, and applies its entries after a checkpoint. They may include the entry
// that was being appended when the process crashed.
func (r *replicaRun) replay(at Checkpoint) {
	r.t.Helper()
	first, _ := r.log.FirstIndex()
	last, _ := r.log.LastIndex()
	written := uint64(len(r.entries))
	require.LessOrEqual(r.t, first, at.Index+1)
	require.GreaterOrEqual(r.t, last, written)
	require.LessOrEqual(r.t, last, written+1)
	if last == written+1 {
		r.wrote()
	}
	for i := first; i <= last; i++ { // entries before the checkpoint must be readable too
		got, err := r.log.Entries(i, i+1, 1)
		require.NoError(r.t, err, "entry %d", i)
		require.Equal(r.t, show(ent(i, 1, r.text(i))), show(got[0]), "entry %d", i)
		if i > at.Index {
			r.state.Apply(i, 1, r.entries[i-1])
		}
	}
}

// wrote records that the pending entry is in the log, and applies it to the reference ledger.
func (r *replicaRun) wrote() {
	r.entries = append(r.entries, r.writing)
	r.writing = nil
	i := uint64(len(r.entries))
	r.truth.Apply(i, 1, r.entries[i-1])
}

// write writes an entry and applies it.
func (r *replicaRun) write() (index uint64) {
	r.t.Helper()
	if r.writing == nil {
		r.writing = r.draw()
	}
	i := uint64(len(r.entries)) + 1
	require.NoError(r.t, r.log.Append(hard(1, 1, i-1), []*raftpb.Entry{ent(i, 1, r.text(i))}, true))
	r.wrote()
	r.state.Apply(i, 1, r.entries[i-1])
	return i
}

// turn imitates a turn of the event loop: it writes and applies an entry, steps the checkpointer
// and prepares the next segment.
func (r *replicaRun) turn() {
	r.t.Helper()
	r.turns++
	r.stepCheckpointer(r.write())
	p, err := r.log.Prepare()
	require.NoError(r.t, err)
	if p != nil {
		r.preparing = p
	} else if r.preparing != nil {
		r.preparing.Run()
		r.preparing = nil
	}
	if r.turns%11 == 0 {
		require.NoError(r.t, r.log.Mark())
	}
}

// stepCheckpointer steps the checkpointer, and runs its job a few turns later. For about a third of
// the turns, it pretends that a silent member holds back compaction.
func (r *replicaRun) stepCheckpointer(applied uint64) {
	r.t.Helper()
	needless := applied - min(applied, 3)
	if r.turns%60 > 40 {
		needless = r.checkpointer.compactedTo
	}
	job, err := r.checkpointer.Step(needless, applied-min(applied, 5))
	require.NoError(r.t, err)
	if job != nil {
		r.job = job
		return
	}
	if r.job == nil || r.turns%4 != 0 {
		return
	}
	require.NoError(r.t, r.job.Run())
	// The checkpoint is durable now, even if the process crashes before Done.
	r.durable = r.job.Checkpoint()
	done := r.checkpointer.Done(r.job)
	require.Equal(r.t, done, r.store.Last())
	r.job = nil
	r.did["checkpoints"]++
}

// crashRunTurns is the length of a run: enough for a few checkpoints and compactions.
const crashRunTurns = 75

// crashPoint specifies at which operation a process crashes, and how much unsynced data survives.
type crashPoint struct {
	seed    uint64
	at      int
	percent int // share of the unsynced data that survives
}

// crashAndRecover crashes a replica, sometimes crashes it again during its restart, and checks the
// recovered state. It returns false if the run ended before the crash point.
func crashAndRecover(t *testing.T, d crashPoint, did map[string]int) (died bool) {
	mem := vfs.NewCrashableMem()
	r := newReplicaRun(t, mem, d.seed, did)
	rng := rand.New(rand.NewPCG(d.seed, uint64(d.at)))
	crash := func() {
		if len(r.table.staged) > 0 {
			did["deaths before a commit"]++
		}
		r.table.Crash(0)
		mem = mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: d.percent, RNG: rng})
	}
	died = runUntilCrash(func() {
		r.start(&dyingFS{FS: mem, left: d.at})
		for range crashRunTurns {
			r.turn()
		}
	})
	if !died {
		r.check()
		return false
	}
	crash()
	if again := 1 + d.at%40; runUntilCrash(func() { r.start(&dyingFS{FS: mem, left: again}) }) {
		did["deaths while it started"]++
		crash()
	} else {
		mem = mem.CrashClone(vfs.CrashCloneCfg{})
	}
	r.start(&dyingFS{FS: mem})
	r.check()
	for range 20 {
		r.turn()
	}
	r.check()
	return true
}

// TestCrashAtEveryStep cuts a replica's power at every operation on its files and its table, while
// it appends, takes checkpoints, compacts its log and reuses segments. Each restart must find every
// synced entry, and reach the state of a ledger that never crashed.
func TestCrashAtEveryStep(t *testing.T) {
	skip.Slow(t)
	if testing.Short() {
		t.Skip("exhaustive")
	}
	did := map[string]int{}
	last := unlessRace(math.MaxInt, 30)
	for at := 1; at <= last; at++ {
		d := crashPoint{seed: 1, at: at, percent: 30 * (at % 4)}
		if !crashAndRecover(t, d, did) {
			did["operations"] = at - 1
			break
		}
	}
	if underRace {
		return // the test has one goroutine, so more runs would find no race
	}
	for seed := range uint64(3) {
		for at := 1 + int(seed); crashAndRecover(t, crashPoint{seed: 7 + seed, at: at, percent: at * 7 % 101}, did); at += 9 {
		}
	}

	// The runs must have reached the interesting cases.
	for what, atLeast := range map[string]int{
		"operations": 200, "checkpoints": 500, "deaths before a commit": 3, "deaths while it started": 100,
	} {
		require.GreaterOrEqual(t, did[what], atLeast, what)
	}
	t.Logf("%v", did)
}
