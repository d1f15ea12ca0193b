package sumstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cespare/xxhash/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/storage/datadir"
)

// DirName is the store's directory within the data directory.
const DirName = "sums"

const (
	defaultSeries = "default"
	checksumBytes = 4
	// maxFileBytes is more than the sums of any block take. A larger file is not read into memory.
	maxFileBytes = 4 << 20
)

// Store implements view.SumStore. It is safe for concurrent use, and keeps no file open. Get and
// Put wait for the disk, so the event loop may call only the other methods.
type Store struct {
	fs   vfs.FS
	path string
	seed uint32

	diskFull atomic.Bool
	failure  atomic.Pointer[error]

	// mu guards budget and the files, so that a reader never sees a file that is being written.
	mu     sync.Mutex
	budget budget
}

// New returns the store of a data directory. It does not touch the disk.
func New(fs vfs.FS, dataDir string, id datadir.Identity) *Store {
	path := fs.PathJoin(dataDir, DirName)
	return &Store{fs: fs, path: path, seed: id.Seed(), budget: budget{fs: fs, path: path, limitBytes: patternBytes}}
}

// SetDiskFull stops or resumes writing, so that sums never use up the disk's reserve.
func (s *Store) SetDiskFull(full bool) { s.diskFull.Store(full) }

// Failure returns the error of the last write, or nil if it succeeded.
func (s *Store) Failure() error {
	if err := s.failure.Load(); err != nil {
		return *err
	}
	return nil
}

// Get returns what Put has stored for the block that begins at a row, or nil.
func (s *Store) Get(patterns string, row uint64) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	series := seriesOf(patterns)
	raw := s.read(fileName(series, row))
	end := len(raw) - checksumBytes
	if end <= 0 || binary.LittleEndian.Uint32(raw[end:]) != datadir.Checksum(s.seed, raw[:end]) {
		return nil
	}
	if series != defaultSeries {
		s.budget.touch(series)
	}
	return raw[:end]
}

// read returns a file's content, or nil if it cannot be read.
func (s *Store) read(name string) []byte {
	path := s.fs.PathJoin(s.path, name)
	info, err := s.fs.Stat(path)
	if err != nil || info.Size() > maxFileBytes {
		return nil
	}
	f, err := s.fs.Open(path)
	if err != nil {
		return nil
	}
	raw := make([]byte, info.Size())
	_, err = io.ReadFull(f, raw)
	if errors.Join(err, f.Close()) != nil {
		return nil
	}
	return raw
}

// Put stores or replaces the sums of the block that begins at a row, if there is space for them.
// An error shows only in Failure.
func (s *Store) Put(patterns string, row uint64, sums []byte) {
	if s.diskFull.Load() {
		return
	}
	raw := binary.LittleEndian.AppendUint32(slices.Clip(sums), datadir.Checksum(s.seed, sums))
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.write(seriesOf(patterns), row, raw)
	s.failure.Store(&err)
}

func (s *Store) write(series string, row uint64, raw []byte) error {
	if err := s.makeDir(); err != nil {
		return err
	}
	name := fileName(series, row)
	if series != defaultSeries {
		fits, err := s.budget.reserve(series, name, int64(len(raw)))
		if !fits {
			return err
		}
	}
	f, err := s.fs.Create(s.fs.PathJoin(s.path, name), vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = f.Write(raw)
	return errors.Join(err, f.Close())
}

// makeDir creates the store's directory, but never brings back a data directory that is gone.
func (s *Store) makeDir() error {
	if _, err := s.fs.Stat(s.fs.PathDir(s.path)); err != nil {
		return err
	}
	return s.fs.MkdirAll(s.path, 0o700)
}

// seriesOf returns the start of the file names for some patterns. A collision changes no result,
// because the encoded sums name their patterns.
func seriesOf(patterns string) string {
	if patterns == "" {
		return defaultSeries
	}
	return fmt.Sprintf("%016x", xxhash.Sum64String(patterns))
}

func fileName(series string, row uint64) string { return fmt.Sprintf("%s-%013d", series, row) }
