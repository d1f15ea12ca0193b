package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
	"raftbank/lab/fixtures/skip"
)

const (
	packFileBlocks = 8
	packFileRows   = packFileBlocks * blockRows
	packFullFiles  = 3
	packRows       = packFullFiles*packFileRows + 2*blockRows
	secretBytes    = 40
)

// packRun is a durable history of text rows, with a packer that runs on the test's goroutine.
type packRun struct {
	t      testing.TB
	path   string // of the data directory
	h      *History
	packer packer
	rows   [][]byte // as they were written
	// An erasure has begun for the positions in erasing, and has returned for those in erased.
	erasing, erased []uint64
}

// newPackRun writes the history. Texts are random, so compression leaves them readable. In each block,
// row 2 repeats row 0, so that the block grows when row 0 is erased.
func newPackRun(t testing.TB, fs vfs.FS) *packRun { return newPackRunIn(t, fs, testDir) }

func newPackRunIn(t testing.TB, fs vfs.FS, path string) *packRun {
	r := &packRun{t: t, path: path}
	r.open(fs, 0)
	rng := testRNG(1)
	for i := range packRows {
		row := make([]byte, ledger.RowSize)
		for j := range secretBytes {
			row[j] = byte(1 + rng.IntN(255))
		}
		if i%blockRows == 0 {
			for j := secretBytes; j < ledger.RowSize; j++ {
				row[j] = byte(1 + rng.IntN(255))
			}
		}
		if i%blockRows == 2 {
			copy(row, r.rows[i-2])
		}
		r.rows = append(r.rows, row)
		require.NoError(t, r.h.appendRaw(row))
	}
	require.NoError(t, r.h.writeOut())
	for _, f := range r.h.files {
		require.NoError(t, f.SyncData())
	}
	require.NoError(t, datadir.SyncDir(fs, r.h.path))
	r.reopen(fs)
	return r
}

func openPackHistory(d *datadir.Dir, rows uint64) (*History, error) {
	return openHistory(d, d.File(firstName), historyEnd{rows: rows}, Options{HistoryBytes: packFileBlocks * historyBlock})
}

func (r *packRun) open(fs vfs.FS, rows uint64) {
	r.t.Helper()
	d, err := datadir.Open(fs, r.path, testIdentity())
	require.NoError(r.t, err)
	r.h, err = openPackHistory(d, rows)
	require.NoError(r.t, err)
	r.packer = packer{history: r.h}
	r.packer.cover(rows, packLevel)
}

func (r *packRun) reopen(fs vfs.FS) {
	r.t.Helper()
	require.NoError(r.t, errors.Join(r.packer.close(), r.h.Close(), r.h.dir.Close()))
	r.open(fs, packRows)
}

func (r *packRun) erase(positions ...uint64) {
	r.erasing = append(r.erasing, positions...)
	r.h.EraseText(positions)
	r.erased = append(r.erased, positions...)
}

func (r *packRun) packAll() {
	r.t.Helper()
	require.NoError(r.t, r.packer.catchUp())
	for n := range uint64(len(r.h.files)) {
		require.Equal(r.t, n < packFullFiles, r.h.isPacked(n), "file %d is packed", n)
	}
}

func readRows(from ledger.History) (b []byte) {
	for uint64(len(b)) < packRows*ledger.RowSize {
		at := len(b) / ledger.RowSize
		b = from.Raw(b, uint64(at), packRows-at)
	}
	return b
}

// check compares the rows, read by blocks and in bulk, and looks for erased text in the files.
func (r *packRun) check() {
	r.t.Helper()
	all := readRows(r.h)
	require.Equal(r.t, readRows(r.h.Snapshot()), all, "a snapshot has other rows")
	for p := range uint64(packRows) {
		got, blank := all[p*ledger.RowSize:][:ledger.RowSize], slices.Clone(r.rows[p])
		ledger.EraseRow(blank)
		kept := bytes.Equal(got, r.rows[p]) && !slices.Contains(r.erased, p)
		if !kept {
			require.Equal(r.t, blank, got, "row %d", p)
			require.Contains(r.t, r.erasing, p, "row %d", p)
		}
	}
	stored := r.stored()
	for _, p := range r.erased {
		secret := r.rows[p][:secretBytes]
		if !bytes.Contains(all, secret) {
			require.False(r.t, bytes.Contains(stored, secret), "the erased text of row %d is still in a file", p)
		}
	}
}

// stored returns the bytes of all files, and every packed block decompressed. It fails if a packed
// file has anything but zeros outside its blocks.
func (r *packRun) stored() (all []byte) {
	r.t.Helper()
	names, err := r.h.fs.List(r.h.path)
	require.NoError(r.t, err)
	for _, name := range names {
		file := readAll(r.t, r.h.fs, r.h.fs.PathJoin(r.h.path, name))
		all = append(all, file...)
		n, ok := historyFiles.Number(name)
		if !ok || !r.h.isPacked(n) {
			continue
		}
		for i := range uint64(packFileBlocks) {
			e, block := extentOf(file[extentOffset(i):]), make([]byte, historyBlock)
			require.True(r.t, unpackBlock(block, r.h.seed, n*packFileBlocks+i, file[e.offset():e.end()]), "block %d of %s is damaged", i, name)
			all = append(all, block...)
			clear(file[e.offset():e.end()])
		}
		require.Empty(r.t, bytes.Trim(file[extentOffset(packFileBlocks):], "\x00"), name)
	}
	return all
}

// story erases before, during and after packing. check is called after each erasure.
func (r *packRun) story(check func()) {
	erase := func(positions ...uint64) {
		r.erase(positions...)
		check()
	}
	erase(5)
	r.packer.tick() // copies file 0
	erase(6)
	for range 3 { // notices that, and packs file 1
		r.packer.tick()
	}
	erase(packFileRows+7, 2*packFileRows+7) // one file is packed and one is not
	erase(packFileRows+blockRows, packFileRows+2*blockRows)
	erase(packFileRows+blockRows+2, packFileRows+8)
	r.packAll()
	erase(2*packFileRows + 8)
}

func TestErasedTextIsInNoFile(t *testing.T) {
	mem := vfs.NewMem()
	r := newPackRun(t, mem)
	r.story(r.check)
	require.True(t, bytes.Contains(r.stored(), r.rows[9][:secretBytes]), "the search does not find a text that was not erased")
	var everyBlock []uint64 // more blocks than the ERASING file holds
	for p := uint64(0); p < packRows; p += blockRows {
		everyBlock = append(everyBlock, p)
	}
	size := len(readAll(t, mem, r.h.fileName(0)))
	r.erase(everyBlock...)
	require.NotEqual(t, size, len(readAll(t, mem, r.h.fileName(0))), "no block has moved to the end of its file")
	r.check()
	r.reopen(mem)
	r.check()
}

// The process dies at every file operation, and then again at an operation of the next start. The
// crash keeps none, half or all of what was not synced.
func TestCrashAtEveryStepOfPacking(t *testing.T) {
	skip.Slow(t)
	for at := 1; ; at++ {
		for _, percent := range []int{0, 50, 100}[unlessRace(0, 2):] {
			mem := vfs.NewCrashableMem()
			disk := &dyingFS{FS: mem}
			r := newPackRun(t, disk)
			disk.left = at
			if !runUntilCrash(func() { r.story(func() {}) }) {
				// Every operation has been tried.
				require.GreaterOrEqual(t, at, 70)
				return
			}
			crash := vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: testRNG(at)}
			mem = mem.CrashClone(crash)
			runUntilCrash(func() { r.open(&dyingFS{FS: mem, left: 1 + at%8}, packRows) })

			// The rows are intact, and erasing and packing can be completed.
			r.open(mem.CrashClone(crash), packRows)
			r.check()
			r.erase(slices.Clone(r.erasing)...) // as the log would
			r.packAll()
			r.check()
		}
	}
}

func TestSnapshotsReadWhileFilesAreReplaced(t *testing.T) {
	r := newPackRun(t, vfs.NewMem())
	r.packer.background = true
	want, stop := readRows(r.h), make(chan struct{})
	var readers sync.WaitGroup
	for range 2 {
		s := r.h.Snapshot()
		readers.Go(func() {
			for last := false; !last; {
				select {
				case <-stop:
					last = true
				default:
				}
				got := readRows(s)
				for at := 0; at < len(got); at += ledger.RowSize {
					if !bytes.Equal(got[at+ledger.RecordSize:at+ledger.RowSize], want[at+ledger.RecordSize:at+ledger.RowSize]) {
						t.Errorf("row %d has changed", at/ledger.RowSize)
						return
					}
				}
			}
		})
	}
	for i := uint64(0); r.packer.hasWork(); i++ {
		r.packer.tick()
		if i < 12 && i%3 != 0 {
			r.erase(i * 2 * blockRows)
		}
		r.packer.stepped(<-r.packer.done)
	}
	close(stop)
	readers.Wait()
	r.packAll()
	r.check()
}

// readPackedFile puts content in the place of file 0, opens the history and reads all rows.
func readPackedFile(t *testing.T, d *datadir.Dir, content []byte) (rows []byte, err error) {
	defer catchReadError(&err)
	overwrite(t, d.FS(), d.File(firstName+"/"+historyFiles.Name(0)), content)
	h, err := openPackHistory(d, packRows)
	if err != nil {
		return nil, err
	}
	defer h.Close()
	return readRows(h.Snapshot()), nil
}

func TestDamageInAPackedFile(t *testing.T) {
	r := newPackRun(t, vfs.NewMem())
	r.packAll()
	sound := readAll(t, r.h.fs, r.h.fileName(0))
	refused := func(what string, content []byte) {
		t.Helper()
		_, err := readPackedFile(t, r.h.dir, content)
		require.ErrorIs(t, err, datadir.ErrDamaged, what)
		require.ErrorContains(t, err, historyFiles.Name(0), what)
	}

	// Flip a bit or cut the file at each byte of the header and the table, and at some of the data.
	for at := range sound {
		inHeader, inTable := at < 72 && at/4 != 2, at >= historyBlock && int64(at) < extentOffset(packFileBlocks)
		if inHeader || inTable || at > historyBlock && at%97 == 0 {
			bad := slices.Clone(sound)
			bad[at] ^= 1 << (at % 8)
			if !inHeader { // a start repairs a damaged header
				refused(fmt.Sprintf("byte %d", at), bad)
			}
			refused(fmt.Sprintf("cut at %d", at), sound[:at])
		}
	}

	// Intact bytes in the wrong place are damage too.
	bad := slices.Clone(sound)
	copy(bad[extentOffset(1):], sound[extentOffset(0):extentOffset(1)])
	refused("the extent of another block", bad)
	refused("another file", readAll(t, r.h.fs, r.h.fileName(1)))
}

// noSpaceFS has no room for new files.
type noSpaceFS struct{ vfs.FS }

func (noSpaceFS) Create(string, vfs.DiskWriteCategory) (vfs.File, error) { return nil, syscall.ENOSPC }

func TestPackingWaitsForDiskSpace(t *testing.T) {
	mem := vfs.NewMem()
	disk := &swappableFS{mem}
	r := newPackRun(t, disk)

	// The disk is full for one tick. Afterwards, all files are packed.
	disk.FS = noSpaceFS{mem}
	r.packer.tick()
	disk.FS = mem
	for range fullDiskTicks + 2*packFullFiles {
		r.packer.tick()
	}
	require.NoError(t, r.packer.err)
	require.Empty(t, r.packer.queue)
}

// A shard packs no history files below the format level that allows packing. It catches up on its
// own once the level is raised, or when it is idle.
func TestPackingFollowsLevelAndCheckpoints(t *testing.T) {
	disk := &dyingFS{FS: vfs.NewMem()}
	r := newReplicaRun(t, disk, 1, map[string]int{})
	r.rollsBack = true
	r.writing.Commands[1].Changes[0] = ledger.RaiseLevel(packLevel - 1)
	r.start(disk)
	watch := r.dir.Watch()
	idle := func(ticks int) (packed, waiting uint64) {
		for range ticks {
			r.store.Tick()
			r.turns++
			r.stepCheckpointer(uint64(len(r.entries)))
			require.Empty(t, watch.Check(r.store.Files()[1:]))
		}
		f := r.store.Metrics()
		return f["history_files_packed"], f["history_files_to_pack"]
	}
	fill := func(files uint64) {
		for r.store.history.fullFiles(r.state.RowCount()) < files {
			r.turn()
		}
	}

	// Below the level, no file is packed or waits for it.
	fill(4)
	packed, waiting := idle(3 * idleTicks)
	require.Zero(t, packed)
	require.Zero(t, waiting)
	require.GreaterOrEqual(t, r.store.Last().Rows, uint64(3*blockRows))

	// Raising the level packs the four files.
	r.checkpointer.next = 1 << 60 // the log brings no more checkpoints
	r.writing = &ledger.Entry{Commands: []ledger.Command{{Kind: ledger.CmdChange, Changes: []ledger.Change{ledger.RaiseLevel(packLevel)}}}}
	r.write()
	r.store.packer.idle = 0
	packed, waiting = idle(idleTicks - 1)
	require.Equal(t, uint64(4), packed)
	require.Zero(t, waiting)

	// Two more files wait for a checkpoint.
	r.checkpointer.next = 1 << 60
	fill(6)
	packed, waiting = idle(idleTicks / 2)
	require.Equal(t, uint64(4), packed)
	require.Equal(t, uint64(2), waiting)

	// An idle shard takes one, and packs them.
	packed, waiting = idle(2 * idleTicks)
	require.Equal(t, uint64(6), packed)
	require.Zero(t, waiting)
	r.check()
}

func TestFetchedRowsArePackedAsTheyArrive(t *testing.T) {
	r := newFetchRun(t, 1, false)
	for r.intake.saved < 6*blockRows {
		require.False(t, r.step(), "the fetch has come to its end")
	}
	h := r.intake.next.history
	require.True(t, h.isPacked(0))
	require.True(t, h.isPacked(1))

	// The copy asks for less disk space than unpacked rows would take.
	_, of := r.intake.Done()
	require.Less(t, of-uint64(r.intake.target.Pages)*pageBytes-r.intake.target.HeadBytes, r.intake.target.Rows*ledger.RowSize)
}

// FuzzPackedFile reads a block through any table and data. The checksum is made to match, so that the
// decompressor is reached.
func FuzzPackedFile(f *testing.F) {
	r := newPackRun(f, vfs.NewMem())
	r.packAll()
	sound := readAll(f, r.h.fs, r.h.fileName(0))
	f.Add(sound[historyBlock:])
	f.Fuzz(func(t *testing.T, content []byte) {
		file := append(slices.Clone(sound[:historyBlock]), content...)
		if len(content) >= extentSize {
			if e := extentOf(content); e.length() >= 4 && e.end() <= int64(len(file)) {
				binary.LittleEndian.PutUint32(file[e.offset():], packedSum(r.h.seed, 0, file[e.offset()+4:e.end()]))
			}
		}
		overwrite(t, r.h.fs, "/fuzzed", file)
		packed, err := r.h.fs.Open("/fuzzed")
		require.NoError(t, err)
		defer packed.Close()
		err = r.h.loadPacked(packed, 0, make([]byte, packFileBlocks*historyBlock))
		if err != nil {
			require.ErrorIs(t, err, datadir.ErrDamaged)
		}
	})
}
