package store

import (
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// historyFile is a file of the history. Packing and repairs put a new version under its name, without
// waiting for readers: each holds a reference to the version that it reads.
//
// Three goroutines sync it: the write-back, a checkpoint and an erasure. The kernel reports a failed
// write only once per descriptor, to whichever call comes first, and later calls succeed although the
// pages are lost. So each sync waits for the one under way, and after one has failed, all later ones
// return its error.
type historyFile struct {
	// File is the first version. Rows are appended to it, until the file is full.
	vfs.File

	mu      sync.Mutex // guards version; it is never held during I/O
	version *fileVersion

	syncing sync.Mutex // guards err
	err     error
}

// fileVersion is an open file that has, or had, the name of a historyFile.
type fileVersion struct {
	vfs.File
	packed bool
	number int // of versions before it
	// references counts the readers and syncs, plus 1 until the version is replaced.
	references atomic.Int32
	// outgoing is set before another version takes the name.
	outgoing atomic.Bool
}

func newHistoryFile(f vfs.File, packed bool) *historyFile {
	v := &fileVersion{File: f, packed: packed}
	v.references.Store(1)
	return &historyFile{File: f, version: v}
}

// current returns the newest version. It stays open only until it is replaced.
func (f *historyFile) current() *fileVersion {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.version
}

// acquire returns the newest version, which stays open until the caller releases it.
func (f *historyFile) acquire() *fileVersion {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.version.references.Add(1)
	return f.version
}

// release closes a replaced version after its last reader.
func (v *fileVersion) release() {
	if v.references.Add(-1) == 0 {
		_ = v.Close() // the file is deleted
	}
}

// replaceFile renames packingName over file n, and directs new readers to it. The caller syncs the
// directory and then releases the old version, which frees its space and can be slow.
func (h *History) replaceFile(n uint64, packed vfs.File) (old *fileVersion, err error) {
	f := h.files[n]
	old = f.current()
	old.outgoing.Store(true)
	if err := h.fs.Rename(h.fs.PathJoin(h.path, packingName), h.fileName(n)); err != nil {
		old.outgoing.Store(false)
		return nil, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.version = &fileVersion{File: packed, packed: true, number: old.number + 1}
	f.version.references.Store(1)
	return old, nil
}

// Close implements vfs.File. It does not wait for readers.
func (f *historyFile) Close() error { return f.current().Close() }

func (f *historyFile) sync(call func(vfs.File) error) error {
	v := f.acquire()
	defer v.release()
	f.syncing.Lock()
	defer f.syncing.Unlock()
	if f.err == nil {
		f.err = call(v.File)
	}
	return f.err
}

// Sync implements vfs.File.
func (f *historyFile) Sync() error { return f.sync(vfs.File.Sync) }

// SyncData implements vfs.File.
func (f *historyFile) SyncData() error { return f.sync(vfs.File.SyncData) }

// SyncTo implements vfs.File.
func (f *historyFile) SyncTo(length int64) (fullSync bool, err error) {
	err = f.sync(func(v vfs.File) (err error) {
		fullSync, err = v.SyncTo(length)
		return err
	})
	return fullSync, err
}
