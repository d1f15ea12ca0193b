package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/codec"
)

// releasedIndex is the id index of 0.2.0 with a window of one id: every id goes into a group.
type releasedIndex struct {
	t     *testing.T
	store *Store
}

func (releasedIndex) Screen([]ledger.TransferID, []bool) {}
func (releasedIndex) Warm([]ledger.Record)               {}

func (x releasedIndex) Get(id ledger.TransferID) (uint64, bool) {
	if !x.store.index.state.groups.ranges.mayHoldAny(&id, &id) {
		return 0, false
	}
	return x.store.index.search.findInGroups(&id)
}

func (x releasedIndex) Put(id ledger.TransferID, position uint64) {
	g := &x.store.index.state.groups
	groups := idGroups{ids: []windowEntry{{id, position}}, table: x.store.table, stored: &g.ranges}
	require.NoError(x.t, errors.Join(x.store.table.Ingest(groups.run), groups.err))
	g.indexed = position + 1
}

// releasedTable leaves the state of the index as it is, because 0.2.0 does not know its key.
type releasedTable struct{ Table }

func (t releasedTable) Stage(b Batch) error {
	return t.Table.Stage(slices.DeleteFunc(slices.Clone(b), func(p Pair) bool { return bytes.Equal(p.Key, indexStateKey) }))
}

// startReleased opens the store as release 0.2.0 does.
func (r *storeRun) startReleased() {
	r.t.Helper()
	r.dir = mustDir(r.t, r.fs)
	s, err := Open(r.dir, Options{WithoutIndex: true, HistoryBytes: 3 * historyBlock,
		Table: func(string) (Table, error) { return releasedTable{r.table}, nil }})
	require.NoError(r.t, err)
	v, _, err := s.checkpoint(s.table)
	require.NoError(r.t, err)
	s.index = &Index{table: s.table, history: s.history, state: indexState{groups: v.groups}}
	s.index.search = idSearch{table: s.table, history: s.history, reads: &s.index.lookups}
	x := releasedIndex{r.t, s}
	for position := v.groups.indexed; position < s.history.Len(); position++ {
		if id, ok := s.history.outcomeAt(position); ok {
			x.Put(id, position)
		}
	}
	s.state = ledger.NewOn(1, s.history, x)
	if s.last.Index > 0 {
		s.state, err = ledger.Restore(1, s.history, x, ledger.Saved{Head: s.head, Page: func(n uint32) ([]byte, error) { return s.page(s.table, n) }})
		require.NoError(r.t, err)
	}
	r.store, r.state, r.job = s, s.state, nil
	for i := s.last.Index; i < uint64(len(r.entries)); i++ {
		r.state.Apply(i+1, 1, r.entries[i])
	}
}

// TestRollbackAndUpgrade lets 0.2.0 and this version take turns on one directory, with a crash after
// each turn. Both must find every id. The ordered ids arrive out of order and share groups, so a
// version that replaced a group without reading it would lose the other version's ids.
func TestRollbackAndUpgrade(t *testing.T) {
	for seed := range uint64(unlessRace(8, 2)) {
		mem := vfs.NewCrashableMem()
		r := newStoreRun(t, mem, NewMemoryTable(), seed)
		r.rollsBack = true
		drawn := uint64(0)
		for turn := range 8 {
			if (turn+int(seed))%2 == 0 || turn == 5 {
				r.startReleased()
			} else {
				r.start()
			}
			r.checkIDs()
			r.drawID = nil
			if turn < int(seed) || r.rng.IntN(2) == 0 {
				r.drawID = func() ledger.TransferID { drawn++; return testID(5, drawn^0x155) }
			}
			for range 10 + r.rng.IntN(60) {
				require.NoError(t, r.step())
			}
			r.checkIDs()
			r.table.Crash(r.rng.IntN(r.table.Pending() + 1))
			mem = mem.CrashClone(vfs.CrashCloneCfg{})
			r.fs = mem
		}
	}
}

// TestUpgradeRebuildsScatteredIDs opens an index in which 0.2.0 stored random ids. New ids must not be
// looked up among those groups.
func TestUpgradeRebuildsScatteredIDs(t *testing.T) {
	r := newStoreRun(t, vfs.NewMem(), NewMemoryTable(), 1)
	r.rollsBack = true
	r.startReleased()
	for r.durable.Rows < 500 {
		require.NoError(t, r.step())
	}

	// After the upgrade, few of 1,000 new ids reach the table.
	require.NoError(t, errors.Join(r.store.Close(), r.dir.Close()))
	r.start()
	r.checkIDs()
	before := r.store.index.lookups.Load()
	for range 1000 {
		r.store.index.Get(testID(r.rng.Uint64(), 1))
	}
	require.LessOrEqual(t, r.store.index.lookups.Load()-before, uint64(50))
}

// TestGroupOfTheReleaseIsKept lets 0.2.0 store a few ids of one group among random ones, so that the
// upgrade takes them for scattered. When this version writes that group, it must keep them for a rollback.
func TestGroupOfTheReleaseIsKept(t *testing.T) {
	r := newStoreRun(t, vfs.NewMem(), NewMemoryTable(), 1)
	r.rollsBack = true
	counted := uint64(0)
	r.drawID = func() ledger.TransferID {
		if r.durable.Rows < 400 && r.rng.IntN(40) > 0 {
			return testID(r.rng.Uint64(), 1)
		}
		counted++
		return testID(5, counted)
	}
	for turn, start := range []func(){r.startReleased, r.start, r.startReleased} {
		start()
		r.checkIDs()
		for r.durable.Rows < uint64(400+200*turn) {
			require.NoError(t, r.step())
		}
		require.NoError(t, errors.Join(r.store.Close(), r.dir.Close()))
	}
}

func TestDamagedIndexState(t *testing.T) {
	r := newStoreRun(t, vfs.NewMem(), NewMemoryTable(), 1)
	r.rollsBack = true
	r.start()
	for r.durable.Rows < 100 {
		require.NoError(t, r.step())
	}
	require.NoError(t, r.store.Close())
	good, _, err := r.table.Get(indexStateKey, nil)
	require.NoError(t, err)

	// Every truncation and every flipped byte is damage.
	for i := range good {
		flipped := slices.Clone(good)
		flipped[i] ^= 1
		for _, bad := range [][]byte{good[:i], flipped} {
			require.NoError(t, r.table.Apply(Batch{{indexStateKey, bad}}))
			_, err := Open(r.dir, r.store.options)
			require.ErrorIs(t, err, datadir.ErrDamaged, "state %x", bad)
		}
	}

	// A newer version with a correct checksum is not.
	newer := slices.Clone(good[:len(good)-4])
	newer[4]++
	require.NoError(t, r.table.Apply(Batch{{indexStateKey, binary.LittleEndian.AppendUint32(newer, datadir.Checksum(0, newer))}}))
	_, err = Open(r.dir, r.store.options)
	require.ErrorIs(t, err, datadir.ErrNewerFormat, "a newer version")
}

// FuzzIndexState checks that whatever decodes is encoded the same way again.
func FuzzIndexState(f *testing.F) {
	s := indexState{indexed: 9, scattered: 4, layout: smallBuckets}
	s.ordered.cover(testID(1, 1), testID(2, 2))
	f.Add(s.appendTo(nil, 9))
	f.Fuzz(func(t *testing.T, b []byte) {
		r := codec.NewReader(b)
		s, err := decodeIndexState(r, groupState{})
		if err == nil {
			require.Equal(t, b, s.appendTo(nil, s.indexed))
		}
	})
}
