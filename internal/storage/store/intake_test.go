package store

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/raftlog"
	"raftbank/lab/fixtures/skip"
)

// fetchRun is a replica that fetches the checkpoints of another one.
type fetchRun struct {
	t      *testing.T
	rng    *rand.Rand
	from   *storeRun
	mem    *vfs.MemFS
	tables map[string]*MemoryTable // by path; nil if the run uses Pebble
	disk   *swappableFS            // the file system of dir
	dir    *datadir.Dir
	store  *Store
	state  *ledger.State
	log    *raftlog.Log
	intake *Intake
	did    map[string]int
	still  bool // the source takes no new checkpoints
}

// identity returns the identity of the fetching replica. It differs from the source's, so blocks
// that were copied verbatim would be invalid in its directory.
func (r *fetchRun) identity() datadir.Identity {
	id := testIdentity()
	id.Server, id.Incarnation = 3, 78
	return id
}

func (r *fetchRun) open(fs vfs.FS) {
	r.t.Helper()
	var err error
	r.disk = &swappableFS{fs}
	r.dir, err = datadir.Open(r.disk, "/data/3", r.identity())
	require.NoError(r.t, err)
	require.NoError(r.t, r.dir.SetMembers([]uint64{1, 2, 3}))
	o := Options{Window: 8, CacheBytes: 8192, HistoryBytes: 3 * historyBlock}
	// Pebble bypasses r.disk, because a simulated crash must not panic on one of its goroutines.
	o.Table = func(path string) (Table, error) { return OpenPebble(fs, path, PebbleOptions{MemTableBytes: 64 << 10}) }
	if r.tables != nil {
		o.Table = func(path string) (Table, error) {
			if r.tables[path] == nil {
				r.tables[path] = NewMemoryTable()
			}
			if d, ok := r.disk.FS.(*dyingFS); ok {
				return dyingTable{r.tables[path], d}, nil
			}
			return r.tables[path], nil
		}
	}
	r.store, err = Open(r.dir, o)
	require.NoError(r.t, err)
	r.state, err = r.store.State(1)
	require.NoError(r.t, err)
	r.log, err = openLog(r.dir, raftlog.Options{SegmentBytes: 8 << 10, Voters: []uint64{1, 2, 3}, Start: r.store.Last().Start})
	require.NoError(r.t, err)
	r.intake = r.store.NewIntake(IntakeOptions{ProgressRows: 2 * blockRows})
}

// follow applies the source's first n entries, and takes a checkpoint halfway.
func (r *fetchRun) follow(n int) {
	r.t.Helper()
	at, _ := r.state.Applied()
	for i := at; i < min(uint64(n), uint64(len(r.from.entries))); i++ {
		r.state.Apply(i+1, 1, r.from.entries[i])
		require.NoError(r.t, r.log.Append(hard(1, 0, i+1), []*raftpb.Entry{ent(i+1, 1, "x")}, true))
		if i == uint64(n)/2 {
			require.NoError(r.t, r.store.Begin(r.log.SegmentFor(i+1)))
			for r.store.Busy() {
				if j := r.store.Step(4); j != nil {
					require.NoError(r.t, j.Run())
					r.store.Done(j)
				}
			}
		}
	}
}

// step fetches one part, which it sometimes damages, or lets the source advance instead. It reports
// whether a checkpoint was installed.
func (r *fetchRun) step() bool {
	r.t.Helper()
	m, ok, err := r.from.store.Pin()
	require.NoError(r.t, err)
	require.True(r.t, ok, "nothing to fetch")
	ok, err = r.intake.Aim(m)
	require.NoError(r.t, err)
	require.True(r.t, ok)
	if !r.still && r.rng.IntN(40) == 0 { // the source unpins its checkpoint and moves on
		require.NoError(r.t, r.from.store.Unpin())
		for range 40 {
			require.NoError(r.t, r.from.step())
		}
		r.did["source advanced"]++
		return false
	}
	require.NoError(r.t, r.intake.Work(1+r.rng.IntN(40)))
	kind, position := r.intake.Wants()
	if kind == wire.PartNone {
		if !r.intake.Complete() {
			return false
		}
		ok, err := r.intake.Install(r.log.SegmentFor(m.Index))
		require.NoError(r.t, err)
		require.True(r.t, ok, "a checkpoint that was fetched whole does not fit together")
		return true
	}
	data, ok, err := r.from.store.Part(kind, position, 1+r.rng.IntN(4000))
	require.NoError(r.t, err)
	require.True(r.t, ok)
	p := &wire.CheckpointPart{Manifest: m, Kind: kind, Position: position, Data: append([]byte(nil), data...), Sum: wire.PartChecksum(data)}
	bad := r.rng.IntN(4) == 0
	if bad {
		p.Data[r.rng.IntN(len(p.Data))] ^= 1 << r.rng.IntN(8)
		r.did["damaged"]++
	}

	// A part is taken unless it is damaged, and the next one follows it.
	ok, err = r.intake.Take(p)
	require.NoError(r.t, err)
	require.NotEqual(r.t, bad, ok)
	next, at := r.intake.Wants()
	if ok && next == kind {
		require.Equal(r.t, p.End(), at)
	}
	return false
}

// check applies the remaining entries, and compares the state with the source's reference ledger.
func (r *fetchRun) check() {
	r.t.Helper()
	at, _ := r.state.Applied()
	for i := at; i < uint64(len(r.from.entries)); i++ {
		r.state.Apply(i+1, 1, r.from.entries[i])
	}
	other := *r.from
	other.t, other.state = r.t, r.state
	other.check()
}

// fetchCrash cuts the fetching replica's power at disk operation number at, restarts it and checks
// its state. It returns false if the fetch finished before that operation.
func fetchCrash(t *testing.T, seed uint64, at int, pebble bool, did map[string]int) (died bool) {
	from := newStoreRun(t, vfs.NewMem(), NewMemoryTable(), seed)
	from.start()
	for from.state.RowCount() < 9*blockRows || from.durable.Index < 20 {
		require.NoError(t, from.step())
	}
	r := &fetchRun{t: t, rng: rand.New(rand.NewPCG(seed, uint64(at))), from: from, mem: vfs.NewCrashableMem(), did: did}
	if !pebble {
		r.tables = map[string]*MemoryTable{}
	}
	r.open(r.mem)
	r.follow(int(seed%3) * 7)

	// Fetch until the checkpoint is installed or the power fails.
	installed := false
	fs := &dyingFS{FS: r.mem, left: at}
	r.disk.FS = fs
	died = runUntilCrash(func() {
		for !installed {
			installed = r.step()
		}
	})
	fs.left = 0 // no further crashes
	if died {
		for _, table := range r.tables { // map order affects only the random draws
			if table.Pending() > 0 {
				did["before a flush"]++
			}
			table.Crash(r.rng.IntN(table.Pending() + 1))
		}
		r.mem = r.mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: r.rng.IntN(101), RNG: r.rng})
	} else {
		require.NoError(t, r.intake.Close())
		require.NoError(t, r.log.Close())
		require.NoError(t, r.store.Close())
		require.NoError(t, r.dir.Close())
	}

	// The replica restarts with a consistent state and log.
	r.open(r.mem)
	if installed {
		require.NotZero(t, r.store.Last(), "an installed checkpoint is gone")
	}
	r.check()
	last, err := r.log.LastIndex()
	require.NoError(t, err)
	require.GreaterOrEqual(t, last, r.store.Last().Index)

	// If that is still the old state, a second fetch completes.
	if died && r.store.generation == 1 {
		did["fetched after a crash"]++
		if _, ok := r.peekProgress(); ok {
			did["with rows kept"]++
		}
		for !r.step() {
		}
		require.NoError(t, r.intake.Close())
		require.NoError(t, r.log.Close())
		require.NoError(t, r.store.Close())
		require.NoError(t, r.dir.Close())
		r.open(r.mem)
		r.check()
	}
	require.NoError(t, r.log.Close())
	require.NoError(t, r.store.Close())
	return died
}

func (r *fetchRun) peekProgress() (uint64, bool) {
	end, _, err := r.intake.readProgress(r.dir.FS().PathJoin(generationName(2), progressName))
	return end.rows, err == nil && end.rows > 0
}

// TestFetchCrashAtEveryStep crashes a replica at each disk operation of a fetch, during which parts
// are damaged and the source takes newer checkpoints. The replica must restart with either its old
// state or the complete new one, and end up equal to a replica that never fell behind.
func TestFetchCrashAtEveryStep(t *testing.T) {
	skip.Slow(t)
	if testing.Short() {
		t.Skip("exhaustive")
	}
	did := map[string]int{}
	for seed, step := range []int{5, unlessRace(1, 7), 5} {
		at := 1
		for fetchCrash(t, uint64(seed), at, false, did) {
			at += step
		}
		require.GreaterOrEqual(t, at, 40)
	}

	// The runs must have reached the interesting cases.
	for _, what := range []string{"source advanced", "damaged", "fetched after a crash", "with rows kept", "before a flush"} {
		require.NotZero(t, did[what], "never %s", what)
	}
}

// TestFetchOnPebble fetches a checkpoint into pebble, with a crash now and then.
func TestFetchOnPebble(t *testing.T) {
	did := map[string]int{}
	for _, at := range []int{3, 11, 17, 23, 1 << 30} {
		fetchCrash(t, uint64(at%3), at, true, did)
	}
	require.NotZero(t, did["fetched after a crash"], "no crash before the end")
}

// New accounts fill more pages after a checkpoint. Pin must offer only the checkpoint's own pages.
func TestPinnedCheckpointExcludesNewerPages(t *testing.T) {
	r := newStoreRun(t, vfs.NewMem(), NewMemoryTable(), 1)
	r.start()
	require.NoError(t, r.store.Begin(1))
	for r.store.Busy() {
		if j := r.store.Step(100); j != nil {
			require.NoError(t, j.Run())
			r.store.Done(j)
		}
	}

	// Open accounts until there are two more pages.
	index, _ := r.state.Applied()
	before := r.state.Pages()
	for i := 0; r.state.Pages() < before+2; i++ {
		o := ledger.Opening{Name: fmt.Sprintf("user-%d", i)}
		r.state.Apply(index+uint64(i)+1, 1, &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdChange, Changes: []ledger.Change{o.Change()}}}})
	}

	// The checkpoint has its old pages, and can serve them all.
	m, ok, err := r.store.Pin()
	require.NoError(t, err)
	require.True(t, ok)
	require.Equal(t, before, int(m.Pages))
	for p := range m.Pages {
		_, ok, err := r.store.Part(wire.PartPages, uint64(p), 1)
		require.NoError(t, err, "page %d", p)
		require.True(t, ok, "page %d", p)
	}
}
