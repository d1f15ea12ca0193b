package search

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"runtime"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
)

// formatVersion must change whenever the encoding of keys or values changes, or the way that text
// is split into words. An index with another formatVersion or unicodeVersion is rebuilt, so there
// are no migrations.
const formatVersion = 8

// maxOpenFiles is how many files the database keeps open at most.
const maxOpenFiles = 80

// errOtherHistory says that the database was built from other rows, or by another version.
var errOtherHistory = errors.New("the index does not match the history or this version")

// progress records how many rows an index covers, and identifies the history that it was built
// from.
type progress struct {
	rows uint64
	last uint32 // fingerprint of the last row
}

// fingerprint identifies an encoded row by its log position and time. It leaves out the record,
// which an erasure may change.
func fingerprint(row []byte) uint32 { return crc32.ChecksumIEEE(row[ledger.RecordSize:ledger.RowSize]) }

// database is one open instance of the Pebble database. Its first failure ends its use.
type database struct {
	pebble *pebble.DB
	header []byte // prefix of the stored progress record
	// fail reports a failure by cancelling the instance's context. Pebble may block forever after a
	// failure, so every wait for Pebble also ends on that cancellation.
	fail  context.CancelCauseFunc
	users sync.WaitGroup // goroutines that may access pebble
}

// openDatabase opens or creates the database. Every failure of Pebble is reported to fail.
func openDatabase(o *Options, fail context.CancelCauseFunc) (*database, error) {
	options := &pebble.Options{
		FS: guardedFS{o.FS, fail}, Logger: failureLogger{fail}, DisableWAL: true,
		CacheSize: o.MemoryBytes / 4, MemTableSize: uint64(max(o.MemoryBytes/32, 64<<10)), MaxOpenFiles: maxOpenFiles,
		// The keys of each segment overlap those of all others in its span, so compacting less
		// often rewrites much less data.
		L0CompactionThreshold: 20, L0StopWritesThreshold: 1000, LBaseMaxBytes: 256 << 20,
		FormatMajorVersion: pebble.FormatValueSeparation,
		EventListener: &pebble.EventListener{
			BackgroundError: fail,
			DataCorruption:  func(info pebble.DataCorruptionInfo) { fail(info.Details) },
		},
	}
	for i := range options.Levels {
		options.Levels[i].BlockSize = 16 << 10 // Pebble writes each block with a system call
	}
	options.TargetFileSizes[0] = 16 << 20            // few files, so that a search rarely has to open one
	options.Experimental.ReadSamplingMultiplier = -1 // searches must not cause writes
	// As for the id index: one compaction runs at a time, so the scheduler needs no timer.
	options.Experimental.CompactionScheduler = pebble.NewConcurrencyLimitSchedulerWithNoPeriodicGrantingForTest()
	options.ApplyCompressionSettings(func() pebble.DBCompressionSettings { return pebble.DBCompressionNone })
	if err := datadir.PresetPebbleFormat(o.FS, o.Dir, uint64(options.FormatMajorVersion)); err != nil {
		return nil, err
	}
	db, err := pebble.Open(o.Dir, options)
	if err != nil {
		return nil, err
	}
	header := slices.Concat([]byte{formatVersion}, []byte(unicodeVersion), o.Identity)
	return &database{pebble: db, header: header, fail: fail}, nil
}

// progress returns how many rows the stored segments cover.
func (d *database) progress() (p progress, err error) {
	it, err := d.pebble.NewIter(nil)
	if err != nil {
		return p, err
	}
	if it.Last() {
		value, n := it.Value(), len(d.header)
		if len(value) == n+12 && string(value[:n]) == string(d.header) {
			p = progress{binary.LittleEndian.Uint64(value[n:]), binary.LittleEndian.Uint32(value[n+8:])}
		} else {
			err = errOtherHistory
		}
	}
	return p, errors.Join(it.Close(), err)
}

// write stores a segment.
func (d *database) write(ctx context.Context, s *segment) error {
	span := s.first / spanRows
	batch := d.pebble.NewBatchWithSize(s.bytes()/memoryPerByte + 1024)
	s.store(func(key, value []byte) {
		_ = batch.Set(key, value, nil) // only an indexed batch can fail
		if batch.Count()%256 == 0 {
			runtime.Gosched() // as in Index.Update
		}
	})
	value := binary.LittleEndian.AppendUint64(append([]byte(nil), d.header...), s.end.rows)
	_ = batch.Set(progressName.prefix(span), binary.LittleEndian.AppendUint32(value, s.end.last), nil)
	return d.commit(ctx, batch)
}

// mergeSpan merges the segments of a finished span, so that a search reads one block of it per term.
func (d *database) mergeSpan(ctx context.Context, span uint64) error {
	return d.pebble.Compact(ctx, name("").prefix(span), progressName.key(span, 0), false)
}

// commit applies a batch and waits until it is on disk, so that batches never pile up in memory.
func (d *database) commit(ctx context.Context, batch *pebble.Batch) error {
	if err := errors.Join(batch.Commit(pebble.NoSync), batch.Close()); err != nil {
		return err
	}
	flushed, err := d.pebble.AsyncFlush()
	if err != nil {
		return err
	}
	select {
	case <-flushed:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// failureLogger keeps Pebble from ending the process.
type failureLogger struct{ fail func(error) }

// Infof implements pebble.Logger.
func (failureLogger) Infof(string, ...any) {}

// Errorf implements pebble.Logger.
func (failureLogger) Errorf(string, ...any) {}

// Fatalf implements pebble.Logger. Pebble requires that it does not return.
func (l failureLogger) Fatalf(format string, args ...any) {
	l.fail(fmt.Errorf(format, args...))
	select {}
}

// guardedFS passes a failed sync of a directory to fail, and hides it from Pebble, which would
// panic.
type guardedFS struct {
	vfs.FS
	fail func(error)
}

// OpenDir implements vfs.FS.
func (f guardedFS) OpenDir(path string) (vfs.File, error) {
	dir, err := f.FS.OpenDir(path)
	if err != nil {
		return nil, err
	}
	return guardedDir{dir, f.fail}, nil
}

// Unwrap implements vfs.FS.
func (f guardedFS) Unwrap() vfs.FS { return f.FS }

type guardedDir struct {
	vfs.File
	fail func(error)
}

// Sync implements vfs.File.
func (d guardedDir) Sync() error {
	if err := d.File.Sync(); err != nil {
		d.fail(err)
	}
	return nil
}
