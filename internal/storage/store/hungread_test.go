package store

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

// pausingFS calls pause in the middle of each read of a history file. It counts the open ones.
type pausingFS struct {
	vfs.FS
	pause func()
	open  atomic.Int64
}

func newPausingFS() *pausingFS { return &pausingFS{FS: vfs.NewMem(), pause: func() {}} }

func (p *pausingFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return p.wrap(p.FS.Create(name, c))
}

func (p *pausingFS) OpenReadWrite(name string, c vfs.DiskWriteCategory, o ...vfs.OpenOption) (vfs.File, error) {
	return p.wrap(p.FS.OpenReadWrite(name, c, o...))
}

func (p *pausingFS) wrap(f vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	p.open.Add(1)
	return pausingFile{f, p}, nil
}

// duringNextReads runs one step in the middle of each of the next reads. The reader is stuck until
// the step returns, so a step that waits for it never ends. The steps' own reads do not pause.
func (p *pausingFS) duringNextReads(steps ...func()) {
	p.pause = func() {}
	if len(steps) == 0 {
		return
	}
	p.pause = func() {
		p.pause = func() {}
		steps[0]()
		p.duringNextReads(steps[1:]...)
	}
}

type pausingFile struct {
	vfs.File
	fs *pausingFS
}

func (f pausingFile) ReadAt(b []byte, offset int64) (int, error) {
	half, err := f.File.ReadAt(b[:len(b)/2], offset)
	if err != nil {
		return half, err
	}
	f.fs.pause()
	rest, err := f.File.ReadAt(b[half:], offset+int64(half))
	return half + rest, err
}

func (f pausingFile) Close() error {
	f.fs.open.Add(-1)
	return f.File.Close()
}

// loadRow reads a row as a job does, but without any cache.
func loadRow(h *History, position uint64) ([]byte, error) {
	block := make([]byte, historyBlock)
	err := h.reader().load(position/blockRows, block)
	return block[position%blockRows*ledger.RowSize:][:ledger.RowSize], err
}

// breakFirstBlock damages the first byte of block 0, or of its extent.
func breakFirstBlock(t *testing.T, h *History) { flip(t, h, 0, historyBlock) }

func TestErasuresAndRepairsDoNotWaitForAHungRead(t *testing.T) {
	bothForms(t, func(t *testing.T, start func(vfs.FS) *packRun) {
		synctest.Test(t, func(t *testing.T) {
			disk := newPausingFS()
			r := start(disk)
			disk.duringNextReads(func() {
				r.erase(5, packFileRows+5)
				breakBlock(t, r.h, 2)
				require.Equal(t, 1, checkAll(t, r.h).Damaged)
				r.repairAll()
				r.check()
			})

			row, err := loadRow(r.h, blockRows)
			require.NoError(t, err)
			require.Equal(t, r.rows[blockRows], row)
			require.NotEmpty(t, r.erased)
		})
	})
}

func TestReplacedFileIsClosedAfterItsLastReader(t *testing.T) {
	disk := newPausingFS()
	r := newPackRun(t, disk)
	files := disk.open.Load()

	// While a read hangs, its file is packed, and the text that it reads leaves all files.
	snapshot := r.h.Snapshot()
	disk.duringNextReads(func() {
		for range 2 * packFullFiles {
			r.packer.tick()
		}
		require.Empty(t, r.packer.queue)
		r.erase(5)
		r.check()
		require.Equal(t, files+1, disk.open.Load())
	})
	require.Equal(t, r.rows[5], snapshot.Raw(nil, 5, 1), "the read began before the erasure")
	require.Equal(t, files, disk.open.Load())

	// The snapshot's next job does not find the text in its cache.
	r.h.Renew(snapshot)
	require.NotContains(t, string(snapshot.Raw(nil, 5, 1)), string(r.rows[5][:secretBytes]))
}

func TestPackingFinishesBesideEightReaders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := newPausingFS()
		r := newPackRun(t, disk)
		disk.pause = func() { <-time.After(2 * time.Millisecond) }
		var stop atomic.Bool
		var readers sync.WaitGroup
		defer readers.Wait()
		defer stop.Store(true)
		for range 8 {
			snapshot := r.h.Snapshot()
			readers.Go(func() {
				for !stop.Load() {
					readRows(snapshot)
				}
			})
		}

		// Each file takes two steps, as it does without readers.
		for range 2 * packFullFiles {
			<-time.After(time.Millisecond) // the readers are now in the middle of their reads
			r.packer.tick()
		}
		require.Empty(t, r.packer.queue)

		r.erase(5, packFileRows, 2*packFileRows+5, packRows-1)
		r.check()
		require.Empty(t, r.h.damage.list())
	})
}

func TestReadThatErasuresTearRecordsNoDamage(t *testing.T) {
	bothForms(t, func(t *testing.T, start func(vfs.FS) *packRun) {
		disk := newPausingFS()
		r := start(disk)
		var erasures []func()
		for position := range uint64(6) {
			erasures = append(erasures, func() { r.erase(position) })
		}
		disk.duringNextReads(erasures...)

		row, err := loadRow(r.h, 9)
		require.NoError(t, err)
		require.Equal(t, r.rows[9], row)
		require.Len(t, r.erased, len(erasures))
		require.Empty(t, r.h.damage.list())
	})
}

func TestReadFromBeforeARepairRecordsNoDamage(t *testing.T) {
	bothForms(t, func(t *testing.T, start func(vfs.FS) *packRun) {
		disk := newPausingFS()
		r := start(disk)
		breakFirstBlock(t, r.h)
		require.Equal(t, 1, checkAll(t, r.h).Damaged)
		disk.duringNextReads(r.repairAll)

		row, err := loadRow(r.h, 9)
		require.NoError(t, err)
		require.Equal(t, r.rows[9], row)
		require.Empty(t, r.h.damage.list())
	})
}

func TestReadOfAReplacedFileRecordsNoDamage(t *testing.T) {
	disk := newPausingFS()
	r := newPackRun(t, disk)

	// The plain file is damaged after it has been copied. The copy replaces it during the second
	// read, which is the one that would record the damage.
	r.packer.tick()
	breakFirstBlock(t, r.h)
	disk.duringNextReads(func() {}, r.packer.tick)

	_, err := loadRow(r.h, 9)
	require.NoError(t, err)
	require.Empty(t, r.h.damage.list())
}

func TestReadFromBeforeARepairClearsNoDamage(t *testing.T) {
	bothForms(t, func(t *testing.T, start func(vfs.FS) *packRun) {
		disk := newPausingFS()
		r := start(disk)

		// A read finds a suspected block intact. Before it returns, the block is written again, and
		// the disk damages it.
		r.h.damage.add(blockRange(0, 1))
		disk.duringNextReads(func() {
			r.repairAll()
			breakFirstBlock(t, r.h)
			require.Equal(t, 1, checkAll(t, r.h).Damaged)
		})

		_, err := loadRow(r.h, 9)
		require.True(t, isHistoryDamage(err), "%v", err)
		require.Equal(t, []RowRange{blockRange(0, 1)}, r.h.damage.list())
	})
}

// Steady changes of metadata must not keep a slow reader from ever reporting a damaged block.
func TestErasuresOfOtherBlocksDoNotRepeatARead(t *testing.T) {
	disk := newPausingFS()
	r := newPackRun(t, disk)
	breakFirstBlock(t, r.h)
	var erasures []func()
	for i := range uint64(10) {
		erasures = append(erasures, func() { r.erase(blockRows + i) })
	}
	disk.duringNextReads(erasures...)

	_, err := loadRow(r.h, 9)
	require.True(t, isHistoryDamage(err), "%v", err)
	require.Len(t, r.erased, 2, "one read fails, and one confirms that")
}

// BenchmarkColdRead reads blocks that are in the page cache, but in no cache of the store.
func BenchmarkColdRead(b *testing.B) {
	for _, form := range []string{"plain", "packed"} {
		b.Run(form, func(b *testing.B) {
			r := newPackRunIn(b, vfs.Default, b.TempDir())
			defer r.h.dir.Close()
			defer r.h.Close()
			if form == "packed" {
				r.packAll()
			}
			reader := r.h.Snapshot().(snapshot)
			block := make([]byte, historyBlock)
			b.ReportAllocs()
			for n := uint64(0); b.Loop(); n++ {
				if err := reader.loadBlock(n%(packFullFiles*packFileBlocks), block); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
