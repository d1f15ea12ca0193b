package store

import (
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// applyDrawn applies n new entries.
func (r *storeRun) applyDrawn(n int) {
	for range n {
		e := r.draw()
		r.entries = append(r.entries, e)
		r.truth.Apply(uint64(len(r.entries)), 1, e)
		r.state.Apply(uint64(len(r.entries)), 1, e)
	}
}

// completeCheckpoint runs the remaining jobs of a checkpoint, and calls before ahead of each.
func completeCheckpoint(t testing.TB, s *Store, before func(*Job)) {
	t.Helper()
	for s.Busy() {
		if j := s.Step(stepPages); j != nil {
			before(j)
			require.NoError(t, j.Run())
			s.Done(j)
		}
	}
}

// newStreamingRun returns a run on Pebble in which each page has its own job and its own file.
func newStreamingRun(t *testing.T, fs vfs.FS) *storeRun {
	r := newStoreRun(t, fs, nil, 1)
	r.jobBytes = 1
	r.start()
	return r
}

// stagedNames lists the files of a checkpoint that Pebble has not taken.
func (r *storeRun) stagedNames() []string {
	names, err := r.fs.List(r.fs.PathJoin(r.store.path, indexName))
	require.NoError(r.t, err)
	return slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, "staged-") })
}

// TestCrashInStreamedCheckpoint lets power fail before every disk operation of a checkpoint that
// replaces another. A start checks the pages against the hash in the head, so it finds any mixture.
func TestCrashInStreamedCheckpoint(t *testing.T) {
	if testing.Short() || underRace {
		t.Skip("exhaustive")
	}
	mem := vfs.NewCrashableMem()
	fs := &imagesFS{FS: mem}
	r := newStreamingRun(t, fs)
	require.NoError(t, r.store.Begin(1))
	completeCheckpoint(t, r.store, func(*Job) {})
	r.durable = r.store.Last()
	r.applyDrawn(10)

	// Take crash images during the second checkpoint.
	var images []image
	setHook := func(before func(op, name string)) {
		fs.mu.Lock()
		defer fs.mu.Unlock()
		fs.before = before
	}
	setHook(func(op, name string) {
		for _, percent := range []int{0, 50, 100} {
			clone := mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: testRNG(len(images))})
			images = append(images, image{mem: clone, at: op + " " + name})
		}
	})
	require.NoError(t, r.store.Begin(1))
	r.applyDrawn(1)
	completeCheckpoint(t, r.store, func(*Job) {})
	setHook(nil)
	require.NoError(t, r.store.Close())

	// Each image starts with the right accounts, and removes the staged files.
	cameBackAt, mostLeft := map[uint64]int{}, 0
	for _, i := range images {
		t.Logf("a crash before %s", i.at)
		again := *r
		again.fs = i.mem
		mostLeft = max(mostLeft, len(again.stagedNames()))
		again.start()
		again.checkIDs()
		require.Empty(t, again.stagedNames())
		require.Equal(t, r.truth.Hash(), again.state.Hash())
		cameBackAt[again.store.Last().Index]++
		require.NoError(t, again.store.Close())
	}

	// The images covered both checkpoints, and a crash with several staged files.
	require.Len(t, cameBackAt, 2)
	require.GreaterOrEqual(t, mostLeft, 4)
}

func TestCloseAbandonsCheckpoint(t *testing.T) {
	r := newStreamingRun(t, vfs.NewMem())
	require.NoError(t, r.store.Begin(1))
	require.NoError(t, r.store.Step(1).Run())
	staged := r.stagedNames()
	require.NoError(t, r.store.Close())
	left := r.stagedNames()
	require.Len(t, staged, 1)
	require.Empty(t, left)
}

func TestPinnedCheckpointOutlivesTheNextOne(t *testing.T) {
	r := newStreamingRun(t, vfs.NewMem())
	defer func() { require.NoError(t, r.store.Close()) }()
	pages := func() []byte {
		_, _, err := r.store.Pin()
		require.NoError(t, err)
		data, _, err := r.store.Part(wire.PartPages, 0, 1<<20)
		require.NoError(t, err)
		return data
	}
	require.NoError(t, r.store.Begin(1))
	completeCheckpoint(t, r.store, func(*Job) {})
	first := pages()

	// The pinned pages stay the same during and after the next checkpoint.
	r.applyDrawn(10)
	require.NoError(t, r.store.Begin(1))
	completeCheckpoint(t, r.store, func(*Job) {
		require.NoError(t, r.store.Unpin())
		require.Equal(t, first, pages(), "staged pages are visible")
	})
	require.Equal(t, first, pages(), "the pinned pages have changed")

	// A new pin gets the new pages.
	require.NoError(t, r.store.Unpin())
	require.NotEqual(t, first, pages(), "the new pages are not visible")
}

// newLargeRun returns a run whose accounts take 12 MB in a checkpoint.
func newLargeRun(t *testing.T) *storeRun {
	r := newStoreRun(t, vfs.NewMem(), NewMemoryTable(), 1)
	m, err := shard.NewMap([]shard.Assignment{{Shard: 1, Range: shard.Range{First: 1, Last: 100_000}}})
	require.NoError(t, err)
	r.entries[0].Commands[0].Genesis = &ledger.Genesis{Shard: 1, Map: m, OpeningBalance: 40}
	r.start()
	return r
}

// TestCheckpointMovesInBoundedPieces follows a checkpoint to a disk that stalls, and on to another
// replica.
func TestCheckpointMovesInBoundedPieces(t *testing.T) {
	const slack = 2 * ledger.PlainPageBytes
	s := newLargeRun(t).store
	require.NoError(t, s.Begin(1))

	// While one job stalls, no other begins, and little data piles up.
	stalled := s.Step(stepPages)
	for range 10 {
		require.Nil(t, s.Step(1<<20), "two jobs at once")
	}
	require.LessOrEqual(t, s.running.frozen.ReadyBytes(), maxReadyJobs*defaultJobBytes+slack)
	require.NoError(t, stalled.Run())
	s.Done(stalled)

	// Later jobs are small, and the checkpoint counts only after the last.
	jobs := 0
	completeCheckpoint(t, s, func(j *Job) {
		jobs++
		if jobs > 1 {
			require.LessOrEqual(t, len(j.pages), stepPages)
		}
		require.Zero(t, s.Last().Index)
	})

	// Another replica gets it in small parts.
	m, _, err := s.Pin()
	require.NoError(t, err)
	part, ok, err := s.Part(wire.PartPages, 0, 64<<10)
	require.NoError(t, err)
	require.True(t, ok)
	require.LessOrEqual(t, len(part), 64<<10+slack)
	require.LessOrEqual(t, m.HeadBytes, uint64(1<<10))
}

func TestShortPauseCausesNoLargeCheckpoint(t *testing.T) {
	r := newLargeRun(t)
	s := r.store
	fillFile := func() {
		for s.packer.uncovered(ledger.Level) == 0 {
			if e := r.draw(); e.Commands[0].Kind == ledger.CmdTransfer {
				index, _ := r.state.Applied()
				r.state.Apply(index+1, 1, e)
			}
		}
	}
	idleTicksUntilDue := func() (ticks int) {
		for s.Tick(); !s.packingWaits() && ticks <= longIdleTicks; ticks++ {
			s.Tick()
		}
		return ticks
	}

	// A checkpoint of all accounts waits for a long pause.
	fillFile()
	require.Equal(t, longIdleTicks, idleTicksUntilDue())

	// A checkpoint of few accounts needs only a short one.
	require.NoError(t, s.Begin(1))
	completeCheckpoint(t, s, func(*Job) {})
	fillFile()
	require.Equal(t, idleTicks, idleTicksUntilDue())
}
