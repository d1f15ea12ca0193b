package store

import (
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

// threeTiers returns an index with 12,000 ids, in tiers of 2, 8 and 32 partitions.
func threeTiers(t *testing.T) *indexRun {
	r := newIndexRun(t, NewMemoryTable(), indexOptions{Window: 256, Layout: BucketLayout{Bits: 5, FillBits: 6}})
	r.pay(12_000, "random")
	require.Len(t, r.index.filter.tiers, 3)
	return r
}

// finishLoading ticks until the loader has nothing left to do.
func (r *indexRun) finishLoading() {
	for range 100 {
		r.index.loader.step(workPerTick)
	}
	require.Zero(r.t, r.index.loader.unchecked)
}

// readsForNewIDs looks up 1,000 unknown ids, and returns how often that reads the table.
func (r *indexRun) readsForNewIDs() int {
	before := r.reads()
	rng := testRNG(-1)
	for range 1000 {
		r.index.Get(testID(rng.Uint64(), rng.Uint64()))
	}
	return r.reads() - before
}

func (r *indexRun) usedBytes() int64 { return int64(r.index.filter.space.usedBlocks * blockBytes) }

func TestEverySizeOfTheFilterFindsOldIDs(t *testing.T) {
	// The sizes give an id no bits, too few to be useful, about 4, about 16, and all that it wants.
	for _, limit := range []int64{1, 2 << 10, 8 << 10, 28 << 10, 32 << 30} {
		t.Run(fmt.Sprint(limit), func(t *testing.T) {
			r := threeTiers(t)

			// Runs end while the filter is on its way to the new size.
			r.limitFilter(limit)
			r.pay(600, "random")
			r.check(1)

			// It reaches that size.
			r.finishLoading()
			require.LessOrEqual(t, r.usedBytes(), limit)
			r.check(1)

			// The server restarts with that size.
			r.reopen(r.index.state)
			require.LessOrEqual(t, r.usedBytes(), limit)
			r.check(1)

			// The filter grows again, while more runs end.
			r.limitFilter(DefaultFilterBytes)
			r.pay(600, "random")
			r.finishLoading()
			r.check(1)
			require.Less(t, r.readsForNewIDs(), 5)
		})
	}
}

func TestRebuiltFilterGetsTheRunThatWasBeingWritten(t *testing.T) {
	table, err := OpenPebble(vfs.NewMem(), "/i", PebbleOptions{})
	require.NoError(t, err)
	r := newIndexRun(t, table, indexOptions{Window: 256, Background: true, Layout: BucketLayout{Bits: 5, FillBits: 6}})
	r.pay(1000, "random")

	// The partitions are rebuilt before the index has collected its last run.
	require.NotNil(t, r.index.writing)
	r.limitFilter(8 << 10)
	r.finishLoading()
	require.Positive(t, r.table.scanned.Load())

	// The ids of that run leave the window, and are still found.
	r.pay(30, "random")
	r.check(1)
}

func TestStartLoadsAllTiers(t *testing.T) {
	r := threeTiers(t)
	r.reopen(r.index.state)
	require.Less(t, r.readsForNewIDs(), 5)
}

func TestNewTierNeedsNoLoading(t *testing.T) {
	// One run begins a tier of 1,024 partitions.
	r := newIndexRun(t, NewMemoryTable(), indexOptions{Window: 4096})
	r.pay(4097, "random")

	// The tier rules out new ids, although it was never read.
	require.Less(t, r.readsForNewIDs(), 5)
	require.Zero(t, r.table.scanned.Load())
	r.check(1)
}

func TestLoadingTakesSmallSteps(t *testing.T) {
	const partitionIDs = 1200 // more than any partition has
	r := threeTiers(t)
	r.limitFilter(1)
	r.finishLoading()

	// After an idle time, all partitions need loading at once. Lookups load none of them.
	r.limitFilter(DefaultFilterBytes)
	r.table.scanned.Store(0)
	require.Equal(t, 3000, r.readsForNewIDs())
	require.Zero(t, r.table.scanned.Load())

	// Payments load them without any tick, one partition at a time.
	for range 100 {
		r.pay(putsPerStep, "random")
		require.Less(t, r.table.scanned.Swap(0), int64(partitionIDs))
	}
	require.Less(t, r.readsForNewIDs(), 5)
}

func TestSlowlyFallingLimitEvictsNothing(t *testing.T) {
	r := threeTiers(t)
	r.pay(4000, "random") // so that no share is rounded down to 0 blocks
	r.limitFilter(64 << 10)
	r.finishLoading()

	// The limit halves. No partition is ever without its blocks, which would cost 30 reads or more.
	for limit := int64(64 << 10); limit > 32<<10; limit -= 512 {
		r.limitFilter(limit)
		require.LessOrEqual(t, r.usedBytes(), limit)
		r.index.loader.step(workPerTick)
		require.Less(t, r.readsForNewIDs(), 20)
	}
}

func TestSharplyFallingLimitFreesMemoryWithoutReading(t *testing.T) {
	r := threeTiers(t)
	r.finishLoading()
	r.table.scanned.Store(0)
	r.limitFilter(r.usedBytes() / 2)

	// Each step is too small for more than one partition.
	for steps := 0; r.index.filter.space.exceeded(); steps++ {
		require.Less(t, steps, 100)
		r.index.loader.step(evictWork)
	}
	require.Zero(t, r.table.scanned.Load())
}

func TestResizingToleratesADamagedBucket(t *testing.T) {
	r := threeTiers(t)
	r.limitFilter(8 << 10)
	r.finishLoading()
	damaged := &r.index.filter.tiers[0][0]
	healthy := &r.index.filter.tiers[0][1]
	before := len(damaged.blocks)
	require.NoError(t, r.table.Append(func(yield func(key, value []byte) bool) { yield(bucketKey(nil, 0, 0), []byte{1}) }))

	// The damaged partition keeps its blocks, and the others grow.
	r.limitFilter(DefaultFilterBytes)
	r.finishLoading()
	require.Len(t, damaged.blocks, before)
	require.Greater(t, len(healthy.blocks), 2*before)
}

// sharedMemory is a FilterBudget that gives the filter whatever the state leaves.
type sharedMemory struct{ totalBytes, mappedBytes int64 }

func (m *sharedMemory) Limit(stateBytes uint64) int64 { return m.totalBytes - int64(stateBytes) }
func (m *sharedMemory) SetMapped(bytes int64)         { m.mappedBytes = bytes }

// storeWithIDs returns a store whose filter has 8,192 ids in one partition.
func storeWithIDs(t *testing.T, o Options) *Store {
	o.Table = func(string) (Table, error) { return NewMemoryTable(), nil }
	o.Window = 8192
	o.Buckets = BucketLayout{Bits: 4, FillBits: 12}
	s, err := Open(mustDir(t, vfs.NewMem()), o)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	_, err = s.State(1)
	require.NoError(t, err)
	rng := testRNG(1)
	for range o.Window + 1 {
		id := testID(rng.Uint64(), rng.Uint64())
		s.index.Put(id, s.index.puts)
	}
	s.Tick()
	return s
}

func TestFilterGivesWayToAccounts(t *testing.T) {
	memory := &sharedMemory{totalBytes: 64_000}
	s := storeWithIDs(t, Options{FilterBudget: memory})

	// Without accounts, the filter has 42 bits per id.
	require.Equal(t, FilterStatus{UsedBytes: 43_008, LimitBytes: 64_000, NeededBytes: 16_384}, s.Filter())
	if isMapped(43_008 / blockBytes) {
		require.EqualValues(t, 43_008, memory.mappedBytes)
	}

	// The founding accounts take 56,480 bytes. The filter shrinks so far that it moves to the heap.
	genesis := &ledger.Genesis{Shard: 1, Map: storeMap(t)}
	s.state.Apply(1, 1, &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdGenesis, Genesis: genesis}}})
	s.Tick()
	require.Equal(t, FilterStatus{UsedBytes: 6528, LimitBytes: 7520, NeededBytes: 16_384}, s.Filter())
	require.Zero(t, memory.mappedBytes)
}

func TestExplicitFilterLimitIgnoresTheBudget(t *testing.T) {
	for _, totalBytes := range []int64{1, 1 << 30} {
		s := storeWithIDs(t, Options{FilterBytes: 32_768, FilterBudget: &sharedMemory{totalBytes: totalBytes}})
		require.Equal(t, FilterStatus{UsedBytes: 28_672, LimitBytes: 32_768, NeededBytes: 16_384}, s.Filter())
	}
}
