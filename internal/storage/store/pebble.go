package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/objstorage/objstorageprovider"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
)

// Default sizes in bytes of a pebble table's memory.
const (
	defaultMemTableBytes   = 4 << 20
	defaultTableCacheBytes = 32 << 20
	defaultStagedFileBytes = 4 << 20
	// runBytesPerSync is how much of a run is written before the kernel is asked to write it to
	// disk. That keeps the final sync short, which matters because the log's syncs wait for the
	// same disk.
	runBytesPerSync = 512 << 10
	// runYield is how many keys of a run are written between calls of runtime.Gosched.
	runYield = 512
	runName  = "run.tmp"
	// failureGrace is how long a call may continue after a background failure. It may be waiting
	// for something that will never succeed.
	failureGrace = 2 * time.Second
)

// PebbleOptions bound the memory and the files of a table on disk. Zero fields take the defaults.
type PebbleOptions struct {
	// MemTableBytes is the size of one memtable, of which up to four exist. Only fetched
	// checkpoints use them. Default 4 MiB.
	MemTableBytes   int64
	CacheBytes      int64 // of blocks and filters. Default 32 MiB
	StagedFileBytes int64 // of one file of a checkpoint. Default 4 MiB
}

// pebbleTable is a Table in a Pebble database. Pebble's write-ahead log is disabled, because the
// Raft log already serves that purpose.
//
// Pebble's background goroutines retry a failed write forever, and writers block in the meantime.
// So every operation that may wait for them goes through call, which gives up soon after the first
// failure.
type pebbleTable struct {
	db      *pebble.DB
	options *pebble.Options
	files   *pebbleFiles
	path    string
	run     string // temporary file of the run being written
	failure *pebbleFailure
	grace   time.Duration // failureGrace

	staged          stagedFiles // belongs to the caller of Stage while use is read-locked
	stagedFileBytes int64

	use    sync.RWMutex // read-locked during a call, even after its caller has given up
	closed bool         // guarded by use
}

// OpenPebble opens or creates a table in a directory of its own.
//
// Errors: datadir.ErrDamaged, and I/O errors.
func OpenPebble(fsys vfs.FS, path string, o PebbleOptions) (Table, error) {
	if o.MemTableBytes == 0 {
		o.MemTableBytes = defaultMemTableBytes
	}
	if o.CacheBytes == 0 {
		o.CacheBytes = defaultTableCacheBytes
	}
	if err := datadir.MakeDir(fsys, path); err != nil {
		return nil, err
	}
	if err := checkPebbleNames(fsys, path); err != nil {
		return nil, err
	}
	if err := datadir.PresetPebbleFormat(fsys, path, uint64(pebbleFormats[ledger.LevelFirst])); err != nil {
		return nil, stoppingError(path, "create id index", err)
	}
	t := &pebbleTable{path: path, run: fsys.PathJoin(path, runName), failure: newPebbleFailure(path), grace: failureGrace}
	t.stagedFileBytes = cmp.Or(o.StagedFileBytes, defaultStagedFileBytes)
	t.files = &pebbleFiles{FS: fsys, dir: path, manifests: map[string]prefixSum{}}
	t.options = pebbleOptions(t.files, o, t.failure)
	err := t.call("open id index", func() (err error) {
		if err := t.files.rememberManifest(); err != nil {
			return err
		}
		t.db, err = pebble.Open(path, t.options)
		return openError(path, err)
	})
	if err != nil {
		return nil, err
	}
	if err := t.removeTemporary(); err != nil {
		return nil, errors.Join(stoppingError(path, "remove temporary files", err), t.Close())
	}
	if err := t.files.rememberOptions(); err != nil {
		return nil, errors.Join(stoppingError(path, "read the options of the id index", err), t.Close())
	}
	return t, nil
}

func pebbleOptions(fsys vfs.FS, o PebbleOptions, failure *pebbleFailure) *pebble.Options {
	options := &pebble.Options{
		FS: markersFS{fsys, failure}, CacheSize: o.CacheBytes, DisableWAL: true, Logger: failure,
		MemTableSize: uint64(o.MemTableBytes), MemTableStopWritesThreshold: 4,
		L0CompactionThreshold: 16, L0StopWritesThreshold: 40,
		Merger:             newMerger(),
		MaxOpenFiles:       200,
		FormatMajorVersion: pebbleFormats[ledger.LevelFirst], // a table that has a higher one keeps it
		EventListener: &pebble.EventListener{
			BackgroundError: func(err error) {
				failure.noteUnlessTolerated(pebbleError(failure.path, "flush or compact id index", err))
			},
			DataCorruption: func(info pebble.DataCorruptionInfo) {
				failure.noteUnlessTolerated(damagedTable(info.Path, info.Details))
			},
		},
	}
	for i := range options.Levels {
		// Looking up a new id that sorts among old ones is a miss. The filter avoids reading a
		// block for it.
		options.Levels[i].FilterPolicy = bloom.FilterPolicy(10)
	}
	// Loading the id filter scans every bucket, which must not trigger compactions.
	options.Experimental.ReadSamplingMultiplier = -1
	// The default scheduler wakes ten times a second to see whether the limit on concurrent
	// compactions has risen. Ours is always 1, so this is the same scheduler without that timer.
	options.Experimental.CompactionScheduler = haltingScheduler{pebble.NewConcurrencyLimitSchedulerWithNoPeriodicGrantingForTest(), &failure.damage}
	// Ids do not compress.
	options.ApplyCompressionSettings(func() pebble.DBCompressionSettings { return pebble.DBCompressionNone })
	return options
}

// call runs an operation that may wait for Pebble's background goroutines. It fails immediately if
// the table has already failed or is closed.
func (t *pebbleTable) call(doing string, f func() error) error {
	if err := t.Health(); err != nil {
		return err
	}
	return t.await(doing, func() error {
		t.use.RLock()
		defer t.use.RUnlock()
		if t.closed {
			return pebble.ErrClosed
		}
		return f()
	})
}

// await runs f on another goroutine and returns its result. If the table fails and f does not
// return within the grace period, await abandons f and returns the failure.
func (t *pebbleTable) await(doing string, f func() error) error {
	done := make(chan error, 1)
	go func() { done <- f() }()
	select {
	case err := <-done:
		return pebbleError(t.path, doing, err)
	case <-t.failure.seen:
	}
	select {
	case err := <-done:
		return pebbleError(t.path, doing, err)
	case <-t.failure.fatal:
	case <-time.After(t.grace):
	}
	return t.Health()
}

// Health implements Table.
func (t *pebbleTable) Health() error { return t.failure.get() }

// Get implements Table. It never waits for Pebble's background goroutines.
func (t *pebbleTable) Get(key, into []byte) ([]byte, bool, error) { return t.get(t.db, key, into) }

func (t *pebbleTable) get(r pebble.Reader, key, into []byte) ([]byte, bool, error) {
	v, closer, err := r.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return into, false, nil
	}
	if err != nil {
		return into, false, pebbleError(t.path, "read id index", err)
	}
	into = append(into, v...)
	return into, true, closer.Close()
}

// Scan implements Table. It never waits for Pebble's background goroutines.
func (t *pebbleTable) Scan(from, to []byte, each func(key, value []byte) error) error {
	it, err := t.db.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: to})
	if err != nil {
		return pebbleError(t.path, "read id index", err)
	}
	for ok := it.First(); ok && err == nil; ok = it.Next() {
		var value []byte
		if value, err = it.ValueAndErr(); err == nil {
			err = each(it.Key(), value)
		}
	}
	return pebbleError(t.path, "read id index", cmp.Or(it.Close(), err))
}

// pebbleView is a View backed by a Pebble snapshot.
type pebbleView struct {
	table    *pebbleTable
	snapshot *pebble.Snapshot
}

// View implements Table.
func (t *pebbleTable) View() (View, error) {
	made := make(chan *pebble.Snapshot, 1)
	if err := t.call("take a snapshot of the id index", func() error { made <- t.db.NewSnapshot(); return nil }); err != nil {
		return nil, err
	}
	return pebbleView{t, <-made}, nil
}

// Get implements View.
func (v pebbleView) Get(key, into []byte) ([]byte, bool, error) {
	return v.table.get(v.snapshot, key, into)
}

// Close implements View.
func (v pebbleView) Close() error {
	return v.table.await("close a snapshot of the id index", v.snapshot.Close)
}

// Apply implements Table.
func (t *pebbleTable) Apply(b Batch) error {
	return t.call("write id index", func() error {
		batch := t.db.NewBatch()
		for _, p := range b {
			if err := batch.Set(p.Key, p.Value, nil); err != nil {
				return errors.Join(err, batch.Close())
			}
		}
		return errors.Join(batch.Commit(pebble.NoSync), batch.Close())
	})
}

// Ingest implements Table. One run is written at a time.
func (t *pebbleTable) Ingest(r Run) error { return t.ingest(r, (*sstable.Writer).Set) }

// Append implements Table.
func (t *pebbleTable) Append(r Run) error { return t.ingest(r, (*sstable.Writer).Merge) }

// addFunc adds a key with its value to a sorted table.
type addFunc func(w *sstable.Writer, key, value []byte) error

func (t *pebbleTable) ingest(r Run, add addFunc) error {
	if err := t.Health(); err != nil {
		return err
	}
	if err := t.writeRun(r, add); err != nil { // the file is new, so an error does not mean damage
		return stoppingError(t.path, "write a sorted run for the id index", err)
	}
	// Ingest links the file into the database and removes the temporary name.
	return t.call("ingest a sorted run into the id index", func() error { return t.db.Ingest(context.Background(), []string{t.run}) })
}

// createSorted begins a sorted table for Pebble to ingest. Closing it syncs it.
func (t *pebbleTable) createSorted(name string) (*sstable.Writer, error) {
	f, err := t.options.FS.Create(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, err
	}
	f = vfs.NewSyncingFile(f, vfs.SyncingFileOptions{BytesPerSync: runBytesPerSync})
	return sstable.NewWriter(objstorageprovider.NewFileWritable(f), t.options.MakeWriterOptions(0, t.db.TableFormat())), nil
}

// writeRun writes a run to a new sorted table, and syncs it.
func (t *pebbleTable) writeRun(r Run, add addFunc) error {
	w, err := t.createSorted(t.run)
	if err != nil {
		return err
	}
	n := 0
	for key, value := range r {
		if err := add(w, key, value); err != nil {
			return errors.Join(err, w.Close())
		}
		if n++; n%runYield == 0 {
			runtime.Gosched()
		}
	}
	return w.Close()
}

// Flush implements Table.
func (t *pebbleTable) Flush() error { return t.call("flush id index", t.db.Flush) }

// compact removes the overwritten values of a key from the files, except those that a View can
// read. It gives up if the table is damaged, because such a table compacts nothing.
func (t *pebbleTable) compact(key []byte) error {
	damage := &t.failure.damage
	err := t.call("compact id index", func() error {
		return t.db.Compact(damage.intact, key, slices.Concat(key, []byte{0}), false)
	})
	if errors.Is(err, context.Canceled) || damage.tolerate(err) {
		return nil
	}
	return err
}

// Close implements Table. If a call is still blocked after a failure, Close gives up and leaves
// Pebble open until the process exits, because that call might resume and must not find the
// database closed.
func (t *pebbleTable) Close() error {
	return t.await("close id index", func() error {
		t.use.Lock()
		defer t.use.Unlock()
		t.closed = true
		return errors.Join(t.discardStaged(), t.db.Close())
	})
}

// markersFS syncs the directory before Pebble creates or removes a marker file, so that directory
// changes become durable in order.
//
// Pebble creates a manifest and then the marker that points to it, and syncs the directory only
// after both. If a crash kept the marker but not the manifest, the table could not be opened.
// Pebble also removes the previous marker without first syncing the new one.
//
// A failed directory sync is recorded as a fatal failure and never returned, because Pebble's
// marker code would panic on it, possibly on a background goroutine.
type markersFS struct {
	vfs.FS
	failure *pebbleFailure
}

// Create implements vfs.FS.
func (f markersFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	if err := f.syncBefore(name); err != nil {
		return nil, err
	}
	return f.FS.Create(name, c)
}

// Remove implements vfs.FS.
func (f markersFS) Remove(name string) error {
	if err := f.syncBefore(name); err != nil {
		return err
	}
	return f.FS.Remove(name)
}

func (f markersFS) syncBefore(name string) error {
	if !strings.HasPrefix(f.PathBase(name), "marker.") {
		return nil
	}
	return datadir.SyncDir(f, f.PathDir(name))
}

// OpenDir implements vfs.FS.
func (f markersFS) OpenDir(name string) (vfs.File, error) {
	d, err := f.FS.OpenDir(name)
	if err != nil {
		return nil, err
	}
	return markersDir{d, name, f.failure}, nil
}

// Unwrap implements vfs.FS.
func (f markersFS) Unwrap() vfs.FS { return f.FS }

// markersDir is a directory whose Sync returns only if it has succeeded.
type markersDir struct {
	vfs.File
	path    string
	failure *pebbleFailure
}

// Sync implements vfs.File.
func (d markersDir) Sync() error {
	if err := d.File.Sync(); err != nil {
		d.failure.Fatalf("%s", fmt.Errorf("sync directory %s: %w", d.path, err))
	}
	return nil
}
