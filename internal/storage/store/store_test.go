package store

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/datadir"
	"raftbank/lab/fixtures/skip"
)

// storeRun applies random entries both to a store and to a reference ledger in memory.
type storeRun struct {
	t       *testing.T
	fs      vfs.FS
	table   *MemoryTable // nil: pebble
	rng     *rand.Rand
	entries []*ledger.Entry
	truth   *ledger.State // the reference ledger, which has applied all entries
	dir     *datadir.Dir
	store   *Store
	state   *ledger.State
	job     *Job
	durable Checkpoint
	open    []ledger.Record
	texts   []ledger.TransferID      // operations with text
	drawID  func() ledger.TransferID // nil: ids are random
	// rollsBack is set if 0.2.0 also runs on the directory. It cannot run on a bank with refunds.
	rollsBack bool
	// jobBytes is the size of the jobs and files of a checkpoint; 0: the defaults.
	jobBytes int
}

func storeMap(t *testing.T) shard.Map {
	m, err := shard.NewMap([]shard.Assignment{
		{Shard: 1, Range: shard.Range{First: 1, Last: 200}}, {Shard: 2, Range: shard.Range{First: 301, Last: 400}},
	})
	require.NoError(t, err)
	return m
}

func newStoreRun(t *testing.T, fs vfs.FS, table *MemoryTable, seed uint64) *storeRun {
	r := &storeRun{t: t, fs: fs, table: table, rng: rand.New(rand.NewPCG(seed, 5)), truth: ledger.New(1)}
	genesis := &ledger.Genesis{Shard: 1, Map: storeMap(t), OpeningBalance: 40}
	r.entries = append(r.entries, &ledger.Entry{Commands: []ledger.Command{
		{Kind: ledger.CmdGenesis, Genesis: genesis}, {Kind: ledger.CmdChange, Changes: []ledger.Change{ledger.RaiseLevel(ledger.Level)}},
	}})
	r.truth.Apply(1, 1, r.entries[0])
	return r
}

// start opens the store, and replays the entries after its checkpoint.
func (r *storeRun) start() {
	r.t.Helper()
	var err error
	r.dir, err = datadir.Open(r.fs, testDir, testIdentity())
	require.NoError(r.t, err)
	o := Options{Window: 8, Buckets: smallBuckets, CacheBytes: 8192, HistoryBytes: 3 * historyBlock, Pebble: PebbleOptions{MemTableBytes: 64 << 10}}
	o.JobBytes, o.Pebble.StagedFileBytes = r.jobBytes, int64(r.jobBytes)
	if r.table != nil {
		o.Table = func(string) (Table, error) { return r.table, nil }
	}
	r.store, err = Open(r.dir, o)
	require.NoError(r.t, err)
	require.GreaterOrEqual(r.t, r.store.Last().Index, r.durable.Index)
	r.state, err = r.store.State(1)
	require.NoError(r.t, err)
	for i := r.store.Last().Index; i < uint64(len(r.entries)); i++ {
		r.state.Apply(i+1, 1, r.entries[i])
	}
	r.job = nil
}

// draw returns an entry with one random command. By default ids are random too, so new ids sort
// among the old ones.
func (r *storeRun) draw() *ledger.Entry {
	var records []ledger.Record
	for range 1 + r.rng.IntN(12) {
		rec := ledger.Transfer{Amount: ledger.Units(1 + r.rng.Uint64N(9)),
			Debit: shard.Account(1 + r.rng.IntN(200)), Credit: shard.Account(1 + r.rng.IntN(200))}.Record()
		for i := range 16 {
			rec[i] = byte(r.rng.Uint32())
		}
		if r.drawID != nil {
			rec.SetID(r.drawID())
		}
		records = append(records, rec)
	}
	switch k := r.rng.IntN(8); {
	case k == 7 && !r.rollsBack:
		return r.drawRefunds()
	case k == 5 && len(r.texts) > 0:
		var changes []ledger.Change
		for range 1 + r.rng.IntN(3) {
			changes = append(changes, ledger.EraseText(r.texts[r.rng.IntN(len(r.texts))]))
		}
		return &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdChange, Changes: changes}}}
	case k == 6:
		records = ledger.Link(records[0]).WithText(fmt.Sprintf("to %s%*s.", records[0].ID(), r.rng.IntN(200), ""))
		r.texts = append(r.texts, records[0].ID())
	case k == 0 && len(r.open) > 0:
		i := r.rng.IntN(len(r.open))
		f := ledger.Finish{ID: r.open[i].ID(), Digest: ledger.DigestOf(r.open[i]), Commit: true, Facts: []ledger.ShardFact{{Shard: 2, Fact: ledger.FactYes}}}
		r.open = slices.Delete(r.open, i, i+1)
		return &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdFinish, Finishes: []ledger.Finish{f}}}}
	case k == 1:
		var digests []ledger.Digest
		for i := range records {
			t := ledger.TransferOf(&records[i])
			t.Credit = shard.Account(301 + r.rng.IntN(100))
			records[i] = t.Record()
			digests = append(digests, ledger.DigestOf(records[i]))
		}
		r.open = append(r.open, records...)
		return &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdPrepare, Records: records, Digests: digests}}}
	case k == 2:
		return &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdCancel, Cancels: []ledger.TransferID{records[0].ID()}}}}
	}
	return &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdTransfer, Records: records}}}
}

// step takes one random action: it begins or advances a checkpoint, or applies an entry. It returns
// any error of the checkpoint.
func (r *storeRun) step() error {
	switch k := r.rng.IntN(10); {
	case k == 0 && !r.store.Busy():
		if err := r.store.Begin(1); err != nil {
			return err
		}
	case r.job != nil && k < 3:
		if err := r.job.Run(); err != nil {
			return err
		}
		r.store.Done(r.job)
		r.durable, r.job = r.store.Last(), nil
	case r.job == nil && k < 5:
		r.job = r.store.Step(1 + r.rng.IntN(3))
	default:
		e := r.draw()
		r.entries = append(r.entries, e)
		i := uint64(len(r.entries))
		r.truth.Apply(i, 1, e)
		r.state.Apply(i, 1, e)
	}
	return nil
}

// check compares the store with the reference ledger: the state hash, rows, ids and statements.
func (r *storeRun) check() {
	r.t.Helper()
	require.Equal(r.t, r.truth.Hash(), r.state.Hash())
	r.checkIDs()
	for range 200 {
		var id ledger.TransferID
		for i := range id {
			id[i] = byte(r.rng.Uint32())
		}
		_, ok := r.state.Lookup(id)
		require.False(r.t, ok, "an id that was never seen is known: %s", id)
	}
	for a := shard.Account(1); a <= 200; a++ {
		want, _, err := r.truth.Statement(a, 0, nil, 1<<20)
		require.NoError(r.t, err)
		got, _, err := r.state.Statement(a, 0, nil, 1<<20)
		require.NoError(r.t, err)
		require.True(r.t, slices.EqualFunc(want, got, sameLine), "account %d has another statement", a)
	}
}

// sameLine compares two statement lines. reflect.DeepEqual would dominate the time of the tests.
func sameLine(a, b ledger.StatementLine) bool {
	return a.Row == b.Row && slices.Equal(a.Parts, b.Parts) && a.Debit == b.Debit && a.Amount == b.Amount &&
		a.Opening == b.Opening && a.After == b.After && a.SettingsKnown == b.SettingsKnown
}

// checkIDs compares the rows, and what a lookup of each id returns.
// It runs after every simulated crash, so its loop avoids the cost of require.
func (r *storeRun) checkIDs() {
	r.t.Helper()
	want, got := r.truth.Rows(0, int(r.truth.RowCount())), r.state.Rows(0, int(r.state.RowCount()))
	require.Equal(r.t, len(want), len(got), "the number of rows")
	for i, row := range want {
		if got[i] != row {
			r.t.Fatalf("row %d is %+v, want %+v", i, got[i], row)
		}
		id := row.Record.ID()
		if row.RefundKey {
			require.Equal(r.t, r.truth.RefundsOf(id), r.state.RefundsOf(id), "row %d", i)
		}
		wantOutcome, inReference := r.truth.Lookup(id)
		outcome, inStore := r.state.Lookup(id)
		switch {
		case row.Kind == ledger.RowGenesis || row.Continuation: // these have no id of their own
		case !inReference:
			r.t.Fatalf("the reference lacks the id of row %d", i)
		case !inStore:
			r.t.Fatalf("the store lacks the id of row %d", i)
		case !reflect.DeepEqual(outcome, wantOutcome):
			r.t.Fatalf("the id of row %d has the outcome %+v, want %+v", i, outcome, wantOutcome)
		}
	}
}

// The same random workload runs on Pebble and on the in-memory table, with crashes in between. Both
// must reach the state of a ledger that never crashed.
func TestBothTablesRecoverTheReferenceState(t *testing.T) {
	skip.Slow(t)
	if testing.Short() {
		t.Skip("exhaustive")
	}
	for seed := range uint64(unlessRace(3, 1)) {
		for _, table := range []*MemoryTable{nil, NewMemoryTable()} {
			t.Run(fmt.Sprintf("seed %d pebble %v", seed, table == nil), func(t *testing.T) {
				mem := vfs.NewCrashableMem()
				r := newStoreRun(t, mem, table, seed)
				for range 5 {
					r.start()
					r.check()
					for range 300 {
						require.NoError(t, r.step())
					}
					r.check()

					// Crash, and keep some of what was not synced.
					crash := rand.New(rand.NewPCG(seed, uint64(len(r.entries))))
					if table != nil {
						table.Crash(crash.IntN(table.Pending() + 1))
					}
					next := mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: crash})
					if table == nil {
						// Stop the goroutines of the crashed store. Their writes no longer reach
						// the crash image.
						require.NoError(t, r.store.Close())
					}
					mem, r.fs = next, next
				}
				r.start()
				r.check()
				require.NotZero(t, r.durable.Index, "no checkpoint was made")
				require.NoError(t, r.store.Close())
			})
		}
	}
}

// TestTableMetamorphic applies the same batches to Pebble and to the in-memory table, which must
// then be equal. After a crash, Pebble must contain all flushed batches and a prefix of the later
// ones.
func TestTableMetamorphic(t *testing.T) {
	skip.Slow(t)
	if testing.Short() {
		t.Skip("exhaustive")
	}
	for seed := range uint64(unlessRace(3, 1)) {
		rng := rand.New(rand.NewPCG(seed, 9))
		mem := vfs.NewCrashableMem()
		p, err := OpenPebble(mem, "/t", PebbleOptions{MemTableBytes: 64 << 10})
		require.NoError(t, err)
		m := NewMemoryTable()
		var since []Batch
		for range 300 {
			if rng.IntN(40) == 0 {
				require.NoError(t, p.Flush())
				require.NoError(t, m.Flush())
				since = nil
			}
			if rng.IntN(8) == 0 {
				// An ingested run is durable at once, even if earlier batches are lost.
				var ids []windowEntry
				for i := range 1 + rng.IntN(10) {
					ids = append(ids, windowEntry{id: testID(rng.Uint64N(8), uint64(i)), position: rng.Uint64()})
				}
				slices.SortFunc(ids, func(a, b windowEntry) int { return a.id.Compare(b.id) })
				for _, table := range []Table{p, m} {
					run := idGroups{ids: ids, table: m, stored: &idRanges{}}
					require.NoError(t, table.Ingest(run.run))
				}
			}
			var b Batch
			for range 1 + rng.IntN(40) {
				b.Set(fmt.Appendf(nil, "key %d", rng.IntN(500)), fmt.Appendf(nil, "value %d %0*d", rng.Uint32(), rng.IntN(80), 0))
			}
			require.NoError(t, p.Apply(b))
			require.NoError(t, m.Apply(b))
			since = append(since, b)
			sameTable(t, m, p)
		}

		// Crash, and look for the prefix of the batches that Pebble has kept.
		clone := mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: rng.IntN(101), RNG: rng})
		require.NoError(t, p.Close())
		again, err := OpenPebble(clone, "/t", PebbleOptions{})
		require.NoError(t, err)
		found := -1
		for keep := 0; keep <= len(since) && found < 0; keep++ {
			c := m.Flushed()
			for _, b := range since[:keep] {
				require.NoError(t, c.Apply(b))
			}
			if equalTables(c, again) {
				found = keep
			}
		}
		require.GreaterOrEqual(t, found, 0, "seed %d", seed)
		require.NoError(t, again.Close())
	}
}

func sameTable(t *testing.T, m *MemoryTable, p Table) {
	t.Helper()
	require.True(t, equalTables(m, p), "the tables answer differently")
}

func equalTables(m *MemoryTable, p Table) bool {
	var keys [][]byte
	for i := range 500 {
		keys = append(keys, fmt.Appendf(nil, "key %d", i))
	}
	for hi := range uint64(8) {
		id := testID(hi, 0)
		keys = append(keys, groupKey(nil, &id))
	}
	for _, key := range keys {
		a, aOK, _ := m.Get(key, nil)
		b, bOK, err := p.Get(key, nil)
		if err != nil || aOK != bOK || string(a) != string(b) {
			return false
		}
	}
	return true
}

// Reading a history block with a flipped bit must fail. The missing blocks of a truncated file must
// be reported as damage when the store is opened.
func TestDamagedHistoryIsDetected(t *testing.T) {
	mem := vfs.NewMem()
	r := newStoreRun(t, mem, NewMemoryTable(), 1)
	r.start()
	for r.state.RowCount() < 8*blockRows || r.durable.Index == 0 || r.store.Busy() {
		require.NoError(t, r.step())
	}
	require.NoError(t, r.store.Close())
	require.NoError(t, r.dir.Close())
	name := r.dir.File(firstName) + "/" + historyFiles.Name(0)
	good := readAll(t, mem, name)

	// A flipped bit fails the read, unless it is in the padding after the block.
	for at := historyBlock; at < 2*historyBlock; at += 97 {
		bad := slices.Clone(good)
		bad[at] ^= 4
		overwrite(t, mem, name, bad)
		func() {
			defer func() {
				failure, ok := recover().(*datadir.ReadError)
				inBlock := at-historyBlock < trailerOffset+12
				require.Equal(t, inBlock, ok, "byte %d", at)
				if ok {
					require.ErrorIs(t, failure, datadir.ErrDamaged, "byte %d", at)
				}
			}()
			r.start()
			r.state.Rows(0, blockRows)
		}()
		require.NoError(t, r.dir.Close())
	}

	// Cut the file in its second block.
	overwrite(t, mem, name, good[:2*historyBlock+100])
	d := mustDir(t, mem)
	s, err := Open(d, Options{Table: func(string) (Table, error) { return r.table, nil }})
	require.NoError(t, err)
	require.Equal(t, []RowRange{blockRange(1, 3)}, s.Damage())
}
