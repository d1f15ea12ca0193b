package store

import (
	"errors"
	"io/fs"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/storage/datadir"
	"raftbank/lab/fixtures/skip"
)

// newFetchRun returns an empty replica whose source has a checkpoint and at least nine blocks of
// rows.
func newFetchRun(t *testing.T, seed uint64, pebble bool) *fetchRun {
	from := newStoreRun(t, vfs.NewMem(), NewMemoryTable(), seed)
	from.start()
	for from.state.RowCount() < 9*blockRows || from.durable.Index < 20 {
		require.NoError(t, from.step())
	}
	r := &fetchRun{t: t, rng: rand.New(rand.NewPCG(seed, 4)), from: from, mem: vfs.NewCrashableMem(), did: map[string]int{}}
	if !pebble {
		r.tables = map[string]*MemoryTable{}
	}
	r.open(r.mem)
	return r
}

// TestProgressCountsDurableRows takes a crash image before every disk operation of a fetch. Each
// row that the PROGRESS file counts must be in the image, and so must its id.
func TestProgressCountsDurableRows(t *testing.T) {
	r := newFetchRun(t, 1, false)
	looked := map[uint64]bool{}
	images := &imagesFS{FS: r.mem}
	images.before = func(string, string) {
		rows := rowsKept(r)
		looked[rows] = true
	}
	r.disk.FS = images
	for !r.step() {
	}
	require.GreaterOrEqual(t, len(looked), 5, "PROGRESS had too few distinct values")
}

// rowsKept takes a crash image, checks the rows that PROGRESS counts, and returns their number.
func rowsKept(r *fetchRun) uint64 {
	r.t.Helper()
	clone := r.mem.CrashClone(vfs.CrashCloneCfg{})
	path := r.dir.File(generationName(2))
	dir, err := datadir.Open(clone, r.dir.Path(), r.identity())
	require.NoError(r.t, err)
	at := &Intake{store: &Store{dir: dir}}
	end, ids, err := at.readProgress(clone.PathJoin(generationName(2), progressName))
	if errors.Is(err, fs.ErrNotExist) {
		return 0
	}
	require.NoError(r.t, err)
	h, err := openHistory(dir, path, end, Options{})
	require.NoError(r.t, err)
	block := make([]byte, historyBlock)
	for n := range end.rows / blockRows {
		require.NoError(r.t, h.load(n, block))
	}

	// The index has the id of each of those rows.
	x := openIndex(r.tables[clone.PathJoin(path, indexName)].Flushed(), h, ids, indexOptions{Window: 8})
	for position := range end.rows {
		id, outcome := h.outcomeAt(position)
		if !outcome {
			continue
		}
		got, ok := x.Get(id)
		require.True(r.t, ok)
		require.Equal(r.t, position, got)
	}
	require.NoError(r.t, h.Close())
	return end.rows
}

// A replica on Pebble is killed at each step of removing a partial fetch. The files that remain
// must be either ignored or intact, so that the next fetch succeeds.
func TestKillAtEveryStepOfDroppingAFetch(t *testing.T) {
	skip.Slow(t)
	if testing.Short() {
		t.Skip("exhaustive")
	}
	for at := 1; ; at++ {
		r := newFetchRun(t, 2, true)
		for r.intake.saved < 6*blockRows {
			require.False(t, r.step(), "the fetch has come to its end")
		}
		require.NoError(t, r.intake.Close())

		// Kill the replica while it drops the partial fetch.
		r.disk.FS = &dyingFS{FS: r.mem, left: at}
		died := runUntilCrash(func() { require.NoError(t, r.intake.Drop()) })
		require.NoError(t, r.log.Close())
		require.NoError(t, r.store.Close())
		require.NoError(t, r.dir.Close())
		r.open(r.mem) // only the process was killed, so unsynced data survives
		if _, ok := r.peekProgress(); ok && died {
			r.did["kept"]++
		}

		// The next fetch completes, and gives the right state.
		for !r.step() {
		}
		require.NoError(t, r.intake.Close())
		require.NoError(t, r.log.Close())
		require.NoError(t, r.store.Close())
		require.NoError(t, r.dir.Close())
		r.open(r.mem)
		r.check()
		require.NoError(t, r.log.Close())
		require.NoError(t, r.store.Close())
		if !died {
			require.GreaterOrEqual(t, at, 8)
			return
		}
	}
}

// History files that have only rows after the checkpoint waste space, because replaying the log
// writes those rows again.
func TestStartRemovesHistoryFilesAfterTheCheckpoint(t *testing.T) {
	mem := vfs.NewMem()
	r := newStoreRun(t, mem, NewMemoryTable(), 3)
	r.start()
	for r.durable.Index == 0 || r.store.Busy() {
		require.NoError(t, r.step())
	}

	// Write nine blocks of rows after the checkpoint, and crash.
	for r.state.RowCount() < r.durable.Rows+9*blockRows {
		e := r.draw()
		r.entries = append(r.entries, e)
		r.truth.Apply(uint64(len(r.entries)), 1, e)
		r.state.Apply(uint64(len(r.entries)), 1, e)
	}
	require.NoError(t, r.store.history.writeOut())
	was := len(r.store.history.files)
	require.NoError(t, r.store.Close())
	require.NoError(t, r.dir.Close())
	r.table.Crash(0)

	// The start keeps only the files that the checkpoint needs, of three blocks each.
	d := mustDir(t, mem)
	s, err := Open(d, Options{HistoryBytes: 3 * historyBlock, Table: func(string) (Table, error) { return r.table, nil }})
	require.NoError(t, err)
	names, err := mem.List(s.path)
	require.NoError(t, err)
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, historyFiles.Prefix) })
	want := int((r.durable.Rows/blockRows + 2) / 3)
	require.Len(t, names, want)
	require.Less(t, want, was)
}
