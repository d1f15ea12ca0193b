package store

import (
	"errors"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// historyFile is a file of the history, which three goroutines sync: the write-back, a checkpoint
// and an erasure. The kernel reports a failed write only once per descriptor, to whichever call
// comes first, and later calls succeed although the pages are lost. So each sync waits for the one
// under way, and after one has failed, all later ones return its error.
type historyFile struct {
	// File is the plain form, which is closed once the file is packed. It is nil if the file was packed
	// when it was opened.
	vfs.File
	// packed is the packed form, or nil. History.rewriting guards it and replaced.
	packed vfs.File
	// replaced counts how often packing and repairs have put another file under the name.
	replaced int

	mu     sync.Mutex // guards err and closed
	err    error
	closed bool // the plain form
}

// current returns the form that has the file's name.
func (f *historyFile) current() vfs.File {
	if f.packed != nil {
		return f.packed
	}
	return f
}

// replace directs readers to a packed file that has taken the name.
func (f *historyFile) replace(packed vfs.File) {
	f.packed = packed
	f.replaced++
}

// closePlain closes the plain form. A checkpoint or the write-back may still sync it, to no effect.
func (f *historyFile) closePlain() error {
	f.mu.Lock()
	was := f.closed
	f.closed = true
	f.mu.Unlock()
	if was {
		return nil
	}
	return f.File.Close()
}

// Close implements vfs.File.
func (f *historyFile) Close() error {
	err := f.closePlain()
	if f.packed != nil {
		err = errors.Join(err, f.packed.Close())
	}
	return err
}

func (f *historyFile) sync(call func() error) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err == nil && !f.closed {
		f.err = call()
	}
	return f.err
}

// Sync implements vfs.File.
func (f *historyFile) Sync() error { return f.sync(func() error { return f.File.Sync() }) }

// SyncData implements vfs.File.
func (f *historyFile) SyncData() error { return f.sync(func() error { return f.File.SyncData() }) }

// SyncTo implements vfs.File.
func (f *historyFile) SyncTo(length int64) (fullSync bool, err error) {
	err = f.sync(func() (err error) {
		fullSync, err = f.File.SyncTo(length)
		return err
	})
	return fullSync, err
}
