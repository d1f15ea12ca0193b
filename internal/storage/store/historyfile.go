package store

import (
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// historyFile is a file of the history, which three goroutines sync: the write-back, a checkpoint
// and an erasure. The kernel reports a failed write only once per descriptor, to whichever call
// comes first, and later calls succeed although the pages are lost. So each sync waits for the one
// under way, and after one has failed, all later ones return its error.
type historyFile struct {
	vfs.File

	mu  sync.Mutex
	err error // guarded by mu
}

func (f *historyFile) sync(call func() error) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err == nil {
		f.err = call()
	}
	return f.err
}

// Sync implements vfs.File.
func (f *historyFile) Sync() error { return f.sync(f.File.Sync) }

// SyncData implements vfs.File.
func (f *historyFile) SyncData() error { return f.sync(f.File.SyncData) }

// SyncTo implements vfs.File.
func (f *historyFile) SyncTo(length int64) (fullSync bool, err error) {
	err = f.sync(func() (err error) {
		fullSync, err = f.File.SyncTo(length)
		return err
	})
	return fullSync, err
}
