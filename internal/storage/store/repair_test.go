package store

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

// bothForms runs a test on a history whose full files are plain, and on one where they are packed.
func bothForms(t *testing.T, test func(t *testing.T, start func(vfs.FS) *packRun)) {
	for _, form := range []string{"plain", "packed"} {
		t.Run(form, func(t *testing.T) {
			test(t, func(fs vfs.FS) *packRun {
				r := newPackRun(t, fs)
				if form == "packed" {
					r.packAll()
				}
				return r
			})
		})
	}
}

// flip durably changes a bit of an open file.
func flip(tb testing.TB, h *History, file uint64, at int64) {
	tb.Helper()
	f, b := h.files[file].current(), []byte{0}
	_, err := f.ReadAt(b, at)
	require.NoError(tb, err)
	b[0] ^= 1 << (at % 8)
	_, err = f.WriteAt(b, at)
	require.NoError(tb, errors.Join(err, f.Sync()))
}

// breakBlock damages block n, or its extent. Its text stays in the file.
func breakBlock(tb testing.TB, h *History, n uint64) {
	tb.Helper()
	at := int64(1+n%h.fileBlocks)*historyBlock + trailerOffset
	if h.isPacked(n / h.fileBlocks) {
		at = extentOffset(n%h.fileBlocks) + 2
	}
	flip(tb, h, n/h.fileBlocks, at)
}

// checkAll verifies a whole history, and returns the sum of the results.
func checkAll(tb testing.TB, h *History) (sum Checked) {
	tb.Helper()
	for c := h.checker(); sum.Next < c.Rows(); {
		got, err := c.Check(sum.Next, 5)
		require.NoError(tb, err)
		sum = Checked{got.Next, sum.Bytes + got.Bytes, sum.Damaged + got.Damaged, sum.Headers + got.Headers}
	}
	return sum
}

// repair repairs rows from a source that has carried out the erasures in r.erasing.
func (r *packRun) repair(rows RowRange) error {
	c := Copy{First: rows.First, Rows: slices.Concat(r.rows[rows.First:rows.End]...)}
	for _, p := range r.erasing {
		if c.has(p) {
			ledger.EraseRow(c.from(p))
		}
	}
	_, err := r.h.replaceDamaged(c)
	return err
}

func (r *packRun) repairAll() {
	r.t.Helper()
	require.NoError(r.t, r.repair(RowRange{0, packRows}))
	require.Nil(r.t, r.h.damage.list())
}

func TestEveryRegionOfAFileIsRepaired(t *testing.T) {
	bothForms(t, func(t *testing.T, start func(vfs.FS) *packRun) {
		mem := vfs.NewMem()
		r := start(mem)
		sound, packed := readAll(t, mem, r.h.fileName(0)), r.h.isPacked(0)
		headerEnd := len(bytes.TrimRight(sound[:historyBlock], "\x00"))

		// Damage each byte of the header and of the first extents or trailer, and some of the rows.
		for at := range sound {
			in := at % historyBlock
			isHeader := at < headerEnd
			isBlock := at >= historyBlock && (packed || in < trailerOffset+12)
			isExtentOrTrailer := at < 2*historyBlock && (in < packFileBlocks*extentSize || in >= trailerOffset)
			if !isHeader && !(isBlock && (isExtentOrTrailer || at%397 == 0)) {
				continue
			}
			for _, restart := range []bool{false, true} {
				flip(t, r.h, 0, int64(at))
				if restart {
					r.reopen(mem)
				}

				// The check finds exactly that damage, unless the restart has repaired the header.
				got := checkAll(t, r.h)
				which := fmt.Sprintf("byte %d, restart %v", at, restart)
				require.LessOrEqual(t, got.Damaged, 1, which)
				require.Equal(t, isBlock, got.Damaged == 1, which)
				require.Equal(t, isHeader && !restart, got.Headers == 1, which)
				r.repairAll()
				require.Equal(t, sound, readAll(t, mem, r.h.fileName(0)), "byte %d, restart %v: the repaired file differs from the original", at, restart)
			}
		}
	})
}

func TestShortZeroedAndMissingFilesAreRepaired(t *testing.T) {
	bothForms(t, func(t *testing.T, start func(vfs.FS) *packRun) {
		for _, file := range []uint64{0, 1, packFullFiles} {
			for kind := range 6 {
				mem := vfs.NewMem()
				r := start(mem)
				r.erase(file*packFileRows + 5) // a start applies ERASING to what is left of the file
				name := r.h.fileName(file)
				sound := readAll(t, mem, name)
				left := [][]byte{nil, sound[:20], sound[:historyBlock+12], sound[:len(sound)-1], make([]byte, len(sound)), nil}
				overwrite(t, mem, name, left[kind])
				if kind == 0 {
					require.NoError(t, mem.Remove(name))
				}
				r.reopen(mem)
				r.repairAll() // the start has found all the damage
				r.reopen(mem)
				r.check()
				r.packAll()
				r.check()
			}
		}
	})
}

func TestCapacityIsFoundWithoutTheFirstHeader(t *testing.T) {
	bothForms(t, func(t *testing.T, start func(vfs.FS) *packRun) {
		r := start(vfs.NewMem())

		// capacity damages the first header, opens the history, and returns the blocks per file.
		capacity := func(rows uint64, o Options) uint64 {
			flip(t, r.h, 0, 52)
			h, err := openHistory(r.h.dir, r.h.path, historyEnd{rows: rows}, o)
			require.NoError(t, err)
			got := checkAll(t, h)
			require.Zero(t, got.Damaged)
			require.Zero(t, got.Headers)
			return h.fileBlocks
		}

		// The other headers give the capacity. Opening with fewer rows then removes their files.
		require.Equal(t, uint64(packFileBlocks), capacity(packFileRows, Options{}))

		// With a single file, the options or the file's size decide.
		got := capacity(packFileRows, Options{HistoryBytes: packFileBlocks * historyBlock})
		require.Equal(t, uint64(packFileBlocks), got)
		if !r.h.isPacked(0) {
			require.Equal(t, uint64(olderFileBlocks), capacity(packFileRows, Options{HistoryBytes: 2 * historyBlock}), "the larger file of an older release is not recognized")
		}
	})
}

func TestCrashAtEveryStepOfARepair(t *testing.T) {
	bothForms(t, func(t *testing.T, start func(vfs.FS) *packRun) {
		broken := []uint64{0, 3, packFileBlocks}
		for at, died := 1, true; died; at++ {
			for _, percent := range []int{0, 50, 100} {
				mem := vfs.NewCrashableMem()
				disk := &dyingFS{FS: mem}
				r := start(disk)
				r.erase(5, 4*blockRows)
				flip(t, r.h, 0, 3)
				for _, n := range broken {
					breakBlock(t, r.h, n)
				}

				// Crash while three blocks are being repaired.
				disk.left = at
				repaired := 0
				died = runUntilCrash(func() {
					checkAll(t, r.h)
					for _, n := range broken {
						require.NoError(t, r.repair(blockRange(n, n+1)))
						repaired++
					}
				})

				// Only blocks whose repair had not returned are still damaged.
				r.open(mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: testRNG(at)}), packRows)
				checkAll(t, r.h)
				for _, rows := range r.h.damage.list() {
					require.Equal(t, uint64(blockRows), rows.End-rows.First, "operation %d, %v", at, rows)
					require.Contains(t, broken[repaired:], rows.First/blockRows, "operation %d, %v", at, rows)
				}
				r.repairAll()
				r.erase(6, 3*blockRows+6)
				r.check()
			}
			if !died {
				require.GreaterOrEqual(t, at, 12, "the repairs have only %d operations", at)
			}
		}
	})
}

// The source is ahead: it has erased a text that is still in ERASING, the cache and the packer's copy.
func TestRepairLeavesNoOlderFormOfABlock(t *testing.T) {
	bothForms(t, func(t *testing.T, start func(vfs.FS) *packRun) {
		mem := vfs.NewMem()
		r := start(mem)
		r.erase(5)
		r.packer.tick()
		breakBlock(t, r.h, 0)
		checkAll(t, r.h)
		r.erasing = append(r.erasing, 6)
		r.repairAll()
		r.erase(6)
		r.check()
		r.packAll()
		r.reopen(mem)
		r.check()
	})
}

func TestPackingWaitsForARepair(t *testing.T) {
	r := newPackRun(t, vfs.NewMem())
	breakBlock(t, r.h, 1)

	// Packing finds the damage, and leaves that file in the queue.
	require.NoError(t, r.packer.catchUp())
	require.Equal(t, []RowRange{blockRange(1, 2)}, r.h.damage.list())
	require.Equal(t, []uint64{0}, r.packer.queue)
	r.repairAll()
	r.packAll()
	r.check()
}

func TestRepairWaitsForDiskSpace(t *testing.T) {
	mem := vfs.NewMem()
	disk := &swappableFS{mem}
	r := newPackRun(t, disk)
	r.packAll()
	breakBlock(t, r.h, 1)
	checkAll(t, r.h)
	disk.FS = noSpaceFS{mem}
	require.ErrorIs(t, r.repair(blockRange(1, 2)), ErrNotRepaired, "on a full disk")
	disk.FS = mem
	r.repairAll()
	r.check()
}

// badSectorFile cannot read one byte until that byte is overwritten.
type badSectorFile struct {
	vfs.File
	at int64
}

func (f *badSectorFile) ReadAt(b []byte, offset int64) (int, error) {
	if offset <= f.at && f.at < offset+int64(len(b)) {
		return 0, fmt.Errorf("read: %w", syscall.EIO)
	}
	return f.File.ReadAt(b, offset)
}

func (f *badSectorFile) WriteAt(b []byte, offset int64) (int, error) {
	if offset <= f.at && f.at < offset+int64(len(b)) {
		f.at = -1
	}
	return f.File.WriteAt(b, offset)
}

func TestUnreadableSectorIsRepaired(t *testing.T) {
	bothForms(t, func(t *testing.T, start func(vfs.FS) *packRun) {
		for _, at := range []int64{0, historyBlock, 3 * historyBlock} {
			r := start(vfs.NewMem())
			f := r.h.files[1]
			f.File = &badSectorFile{f.current().File, at}
			f.current().File = f.File
			got := checkAll(t, r.h)
			require.Equal(t, 1, got.Damaged+got.Headers, "byte %d", at)
			r.repairAll()
			r.check()
		}
	})
}

func TestCheckerRunsBesideRepairsPackingAndErasures(t *testing.T) {
	r := newPackRun(t, vfs.NewMem())
	checker := r.h.checker()
	var checking sync.WaitGroup
	checking.Go(func() {
		for i := range uint64(200) {
			got, err := checker.Check(i%packFullFiles*packFileRows, packFileBlocks)
			assert.NoError(t, err)
			assert.Zero(t, got.Damaged)
			assert.Zero(t, got.Headers)
		}
	})
	for n := range uint64(packFullFiles * packFileBlocks) {
		for range 3 {
			r.packer.tick()
		}
		r.erase(n * blockRows)
		r.h.damage.add(blockRange(n, n+1))
		r.repairAll()
	}
	checking.Wait()
	r.check()
}

func TestDamageSetMergesAndSplits(t *testing.T) {
	var set damageSet
	var model [40]bool
	rng := testRNG(1)
	for range 500 {
		first, add := rng.Uint64N(34), rng.IntN(2) == 0
		r := RowRange{first, first + 1 + rng.Uint64N(6)}
		require.Equal(t, slices.Contains(model[r.First:r.End], true), set.overlaps(r))
		if add {
			set.add(r)
		} else {
			set.remove(r)
		}
		for p := r.First; p < r.End; p++ {
			model[p] = add
		}

		// Ranges that touch are merged.
		for i := 1; i < len(set.ranges); i++ {
			require.Greater(t, set.ranges[i].First, set.ranges[i-1].End)
		}
	}
}

// twoReplicas returns two stores that have applied the same entries.
func twoReplicas(t *testing.T) (own, peer *storeRun) {
	start := func() *storeRun {
		r := newStoreRun(t, vfs.NewMem(), NewMemoryTable(), 1)
		r.start()
		for r.durable.Rows < 8*blockRows || r.store.Busy() {
			require.NoError(t, r.step())
		}
		return r
	}
	return start(), start()
}

func (r *storeRun) repairFrom(peer *storeRun) {
	r.t.Helper()
	for _, rows := range r.store.Damage() {
		c, err := peer.store.Copy(rows)
		require.NoError(r.t, err)
		_, err = r.store.Repair(c)
		require.NoError(r.t, err)
	}
}

// eraseAll applies an entry that erases every text.
func (r *storeRun) eraseAll() {
	var changes []ledger.Change
	for _, id := range r.texts {
		changes = append(changes, ledger.EraseText(id))
	}
	entry := &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdChange, Changes: changes}}}
	r.entries = append(r.entries, entry)
	r.truth.Apply(uint64(len(r.entries)), 1, entry)
	r.state.Apply(uint64(len(r.entries)), 1, entry)
}

func (r *storeRun) breakBlocks(first, end uint64) {
	for n := first; n < end; n++ {
		breakBlock(r.t, r.store.history, n)
	}
	checkAll(r.t, r.store.history)
}

func TestRepairRepeatsErasuresThatTheSourceLacks(t *testing.T) {
	own, peer := twoReplicas(t)
	own.eraseAll()
	want := own.truth.RawRows(0, 8*blockRows)
	require.NotEqual(t, want, peer.state.RawRows(0, 8*blockRows), "no text was erased")
	own.breakBlocks(0, 8)
	own.repairFrom(peer)
	require.Equal(t, want, own.state.RawRows(0, 8*blockRows), "erased text has returned")
}

func TestCopyDoesNotClaimAnErasureThatFailed(t *testing.T) {
	own, _ := twoReplicas(t)
	own.breakBlocks(0, 1)
	h, before := own.store.history, own.store.Rows()
	h.Append(&ledger.Row{Kind: ledger.RowErase, Record: ledger.Transfer{UserData: 5, Amount: ledger.Units(1)}.Record()})
	err := tryReading(func() { h.EraseText([]uint64{5}) })
	require.True(t, isHistoryDamage(err), "the erasure gives %v", err)

	// The copy leaves out the damaged block, and does not count the erasure as applied.
	c, err := own.store.Copy(blockRange(0, 3))
	require.NoError(t, err)
	require.Equal(t, before, c.Applied)
	require.Equal(t, blockRange(1, 3), RowRange{c.First, c.end()})
}

func TestRepairRefusesACopyThatDoesNotFit(t *testing.T) {
	own, peer := twoReplicas(t)
	own.breakBlocks(2, 3)
	own.breakBlocks(6, 7)
	rows := func(block uint64) []byte { return peer.state.RawRows(block*blockRows, blockRows) }
	all := peer.store.Rows()
	for what, c := range map[string]Copy{
		"an earlier block":             {2 * blockRows, rows(1), all},
		"a later block":                {2 * blockRows, rows(3), all},
		"a part of a block":            {2 * blockRows, rows(2)[:ledger.RowSize], all},
		"a position within a block":    {2*blockRows + 1, rows(2), all},
		"zeros":                        {2 * blockRows, make([]byte, trailerOffset), all},
		"a source before damaged rows": {2 * blockRows, rows(2), 5 * blockRows},
	} {
		n, err := own.store.Repair(c)
		require.Zero(t, n, what)
		require.ErrorIs(t, err, ErrNotRepaired, what)
	}
}

func TestStartContinuesAfterARepair(t *testing.T) {
	own, peer := twoReplicas(t)
	own.breakBlocks(1, own.durable.Rows/blockRows)
	require.NoError(t, own.store.Close())

	// The start stops at the damaged history.
	var err error
	own.store, err = Open(own.dir, own.store.options)
	require.NoError(t, err)
	own.state, err = own.store.State(1)
	require.True(t, isHistoryDamage(err))
	require.ErrorContains(t, err, "history-")
	require.NotZero(t, own.store.Metrics()["history_blocks_damaged"])

	// Even so, the replica can repair its peer.
	peer.breakBlocks(0, 1)
	peer.repairFrom(own)
	peer.check()

	// After its own repair, the start continues.
	checkAll(t, own.store.history)
	own.repairFrom(peer)
	own.state, err = own.store.State(1)
	require.NoError(t, err)
	for i := own.store.Last().Index; i < uint64(len(own.entries)); i++ {
		own.state.Apply(i+1, 1, own.entries[i])
	}
	own.check()
}

func TestIntakeFetchesItsOwnDamagedRows(t *testing.T) {
	from, _ := twoReplicas(t)
	r := &fetchRun{t: t, rng: testRNG(1), from: from, tables: map[string]*MemoryTable{}, did: map[string]int{}, still: true}
	mem := vfs.NewMem()
	r.open(mem)
	r.follow(int(from.durable.Index) - 1)
	breakBlock(t, r.store.history, 1)
	checkAll(t, r.store.history)
	for !r.step() {
	}
	require.NoError(t, errors.Join(r.log.Close(), r.store.Close(), r.dir.Close()))
	r.open(mem)
	r.check()
}
