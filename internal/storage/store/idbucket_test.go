package store

import (
	"encoding/hex"
	"errors"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
)

// indexRun is an index over a table that counts its reads.
type indexRun struct {
	t           *testing.T
	table       *readCounter
	history     *History
	options     indexOptions
	index       *Index
	filterBytes int64
	ids         []ledger.TransferID // by position
}

type readCounter struct {
	Table
	gets    atomic.Int64
	scanned atomic.Int64 // entries of buckets
}

func (c *readCounter) Scan(from, to []byte, each func(key, value []byte) error) error {
	return c.Table.Scan(from, to, func(key, value []byte) error {
		c.scanned.Add(int64(len(value) / entryBytes))
		return each(key, value)
	})
}

func (c *readCounter) Get(key, into []byte) ([]byte, bool, error) {
	c.gets.Add(1)
	return c.Table.Get(key, into)
}

func newIndexRun(t *testing.T, table Table, o indexOptions) *indexRun {
	h, err := openHistory(mustDir(t, vfs.NewMem()), "/h", historyEnd{}, Options{CacheBytes: 1 << 20})
	require.NoError(t, err)
	r := &indexRun{t: t, table: &readCounter{Table: table}, history: h, options: o}
	r.index = openIndex(r.table, h, indexState{}, o)
	r.limitFilter(DefaultFilterBytes)
	t.Cleanup(func() { require.NoError(t, errors.Join(r.index.close(), table.Close(), h.Close())) })
	return r
}

// reopen starts the index again, from a state that a checkpoint recorded.
func (r *indexRun) reopen(s indexState) {
	require.NoError(r.t, r.index.close())
	r.index = openIndex(r.table, r.history, s, r.options)
	require.NoError(r.t, r.index.loadFilter(r.filterBytes))
}

func (r *indexRun) reads() int { return int(r.table.gets.Load()) }

// limitFilter sets the filter's limit, also for later starts.
func (r *indexRun) limitFilter(bytes int64) {
	r.filterBytes = bytes
	r.index.loader.setLimit(bytes)
}

// pay adds n new ids, as the ledger does.
func (r *indexRun) pay(n int, kind string) {
	r.t.Helper()
	rng := testRNG(len(r.ids))
	for range n {
		id := idKinds[kind](rng, len(r.ids))
		at, ok := r.index.Get(id)
		require.False(r.t, ok, "a new id is found at %d", at)
		row := ledger.Row{Kind: ledger.RowIntra, State: ledger.Committed, Record: ledger.Transfer{ID: id, Amount: ledger.Units(1)}.Record()}
		r.index.Put(id, r.history.Append(&row))
		r.ids = append(r.ids, id)
	}
}

func passesScreen(x *Index, id ledger.TransferID) bool {
	var maybe [1]bool
	x.Screen([]ledger.TransferID{id}, maybe[:])
	return maybe[0]
}

// check looks up every step-th id.
func (r *indexRun) check(step int) {
	r.t.Helper()
	for want := 0; want < len(r.ids); want += step {
		at, ok := r.index.Get(r.ids[want])
		require.True(r.t, ok)
		require.Equal(r.t, uint64(want), at)
		require.True(r.t, passesScreen(r.index, r.ids[want]))
	}
}

// TestNewIDsSeldomReadTheTable counts the reads of both the apply loop and the writer, with ordered
// and scattered ids in one index, before and after a restart.
func TestNewIDsSeldomReadTheTable(t *testing.T) {
	r := newIndexRun(t, NewMemoryTable(), indexOptions{Window: 1024, Layout: BucketLayout{Bits: 5, FillBits: 12}})
	for round := range 3 {
		r.table.gets.Store(0)
		for range 10 {
			r.pay(500, "random")
			r.pay(500, "ordered")
		}
		require.LessOrEqual(t, r.reads(), 100, "round %d", round)
		r.reopen(r.index.state)
	}
	r.check(7)
}

func TestOrderedIDsNeedNoFilter(t *testing.T) {
	r := newIndexRun(t, NewMemoryTable(), indexOptions{Window: 256})
	r.pay(3000, "counted")
	s := r.index.state
	require.Zero(t, s.scattered)
	require.Empty(t, r.index.filter.tiers)
	require.Equal(t, s.indexed, s.groups.indexed)
	require.NotZero(t, s.indexed)
}

// TestFilterStaysWithinItsLimit fills several tiers. With less memory there are more reads, and the
// answers are the same.
func TestFilterStaysWithinItsLimit(t *testing.T) {
	reads := 0
	for _, limit := range []int64{1 << 20, 16 << 10, 1 << 10} {
		r := newIndexRun(t, NewMemoryTable(), indexOptions{Window: 128, Layout: BucketLayout{Bits: 4, FillBits: 6}})
		r.limitFilter(limit)
		for range 50 {
			r.pay(240, "random")
			blocks := 0
			for _, p := range slices.Concat(r.index.filter.tiers...) {
				blocks += len(p.blocks)
			}

			// The filter counts its blocks correctly, and stays within the limit.
			require.Equal(t, r.index.filter.space.usedBlocks, blocks, "limit %d", limit)
			require.LessOrEqual(t, int64(blocks*blockBytes), limit, "limit %d", limit)
		}
		require.Greater(t, r.reads(), reads, "limit %d", limit)
		require.Len(t, r.index.filter.tiers, 3, "limit %d", limit)

		// With 9 bits for each id, few lookups reach the table.
		if limit == 16<<10 {
			require.LessOrEqual(t, r.reads(), len(r.ids)/6)
		}
		reads = r.reads()
		r.check(5)
	}
}

// TestRepeatedRunsAreWrittenOnce restarts from one checkpoint again and again, like a crashing server.
func TestRepeatedRunsAreWrittenOnce(t *testing.T) {
	table := NewMemoryTable()
	r := newIndexRun(t, table, indexOptions{Window: 16, Place: 1, Places: 3, Layout: smallBuckets})
	r.pay(100, "random")
	checkpoint := r.index.state
	r.pay(200, "random")
	for range 3 {
		r.reopen(checkpoint)
		r.check(1)
	}

	// The buckets have one entry for each id.
	entries := 0
	require.NoError(t, table.Scan([]byte{bucketPrefix}, []byte{bucketPrefix + 1}, func(_, value []byte) error {
		entries += len(value) / entryBytes
		return nil
	}))
	require.Equal(t, r.index.state.indexed, uint64(entries))
}

// TestOtherRunAtTheSamePosition gives rows behind the checkpoint other ids than they had before the
// crash. The receipts of the lost runs must not be taken for those of the new ones.
func TestOtherRunAtTheSamePosition(t *testing.T) {
	table := NewMemoryTable()
	o := indexOptions{Window: 16, Layout: smallBuckets}
	lost := newIndexRun(t, table, o)
	lost.pay(100, "random")
	r := newIndexRun(t, table, o)
	r.pay(1, "random")
	r.pay(99, "random") // from another seed
	r.check(1)
	for _, id := range lost.ids[1:] {
		at, ok := r.index.Get(id)
		require.False(t, ok, "an id of a lost row is found at %d", at)
	}
}

// TestBucketsSurviveCompaction checks that ids are still found after Pebble has compacted their
// buckets. It also pins the name of the merge operator, which 0.2.0 needs to open the database.
func TestBucketsSurviveCompaction(t *testing.T) {
	mem := vfs.NewMem()
	table, err := OpenPebble(mem, "/i", PebbleOptions{})
	require.NoError(t, err)
	r := newIndexRun(t, table, indexOptions{Window: 64, Layout: BucketLayout{Bits: 6, FillBits: 4}})
	for range 3 {
		r.pay(700, "random")
		require.NoError(t, table.(*pebbleTable).db.Compact(t.Context(), []byte{0}, []byte{0xff}, false))
		r.reopen(r.index.state)
		r.check(3)
	}

	// A new start finds an old id, and loads the whole first tier.
	r.options.Background = true // several goroutines load the filter
	x := openIndex(table, r.history, r.index.state, r.options)
	require.NoError(t, x.loadFilter(DefaultFilterBytes))
	at, ok := x.Get(r.ids[5])
	require.True(t, ok)
	require.Equal(t, uint64(5), at)
	require.False(t, slices.ContainsFunc(x.filter.tiers[0], func(p partition) bool { return !p.loaded }))
	require.NoError(t, x.close())
	require.Equal(t, "pebble.concatenate", table.(*pebbleTable).options.Merger.Name)
}

// TestCheckpointKeysSortBeforeIDs keeps the files of checkpoints from overlapping those of ids, which
// Pebble would then have to rewrite after every few checkpoints.
func TestCheckpointKeysSortBeforeIDs(t *testing.T) {
	r := newStoreRun(t, vfs.NewMem(), NewMemoryTable(), 1)
	r.start()
	for r.job == nil {
		require.NoError(t, r.step())
	}
	for _, p := range r.job.batch() {
		require.Less(t, p.Key[0], byte(min(indexPrefix, bucketPrefix)), "a checkpoint writes the key %q", p.Key)
	}
}

func TestSortByBucket(t *testing.T) {
	rng := testRNG(1)
	from := make([]hashedID, 3000)
	for i := range from {
		from[i] = hashedID{hash: rng.Uint64() >> rng.IntN(20), position: uint64(i)}
	}
	for _, bits := range []int{1, 14, 16, 22} {
		got, want := make([]hashedID, len(from)), slices.Clone(from)
		sortByBucket(got, from, bits)
		slices.SortStableFunc(want, func(a, b hashedID) int { return int(a.hash>>(64-bits)) - int(b.hash>>(64-bits)) })
		require.Equal(t, want, got, "%d bits: the ids are out of order", bits)
	}
}

// TestBucketFormat spells out what is stored. If the hash changed, stored ids would not be found.
func TestBucketFormat(t *testing.T) {
	table := NewMemoryTable()
	r := newIndexRun(t, table, indexOptions{Window: 2})
	r.pay(3, "random")
	var got []string
	require.NoError(t, table.Scan(nil, []byte{0xff}, func(key, value []byte) error {
		got = append(got, hex.EncodeToString(key)+"="+hex.EncodeToString(value))
		return nil
	}))
	got = append(got, hex.EncodeToString(r.index.state.appendTo(nil, 3)))
	want := []string{
		"6a000000055f=0000000000dcb153",
		"6a000000280e=0100000000f7518a",
		"6a00ffffffff0000000000000000000000022b056767ae4b784e=",
		"010e0c0200000000000000020000000000000000",
	}
	require.Equal(t, want, got)
}

func TestTruncatedBucketIsDamage(t *testing.T) {
	table := NewMemoryTable()
	r := newIndexRun(t, table, indexOptions{Window: 4, Layout: smallBuckets})
	r.pay(20, "random")

	// Add one stray byte to a bucket.
	key := bucketKey(nil, 0, smallBuckets.bucket(0, r.index.bucket.of(&r.ids[0])))
	require.NoError(t, table.Append(func(yield func(key, value []byte) bool) { yield(key, []byte{1}) }))
	for name, read := range map[string]func(){
		"lookup": func() { r.index.Get(r.ids[0]) },
		"start": func() {
			panicIfFailed(openIndex(table, r.history, r.index.state, r.options).loadFilter(DefaultFilterBytes))
		},
	} {
		var err error
		func() {
			defer catchReadError(&err)
			read()
		}()
		require.ErrorIs(t, err, datadir.ErrDamaged, name)
	}
}
