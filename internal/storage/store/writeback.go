package store

import (
	"fmt"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// writeBackBytes is how much history is written before the kernel is asked to start writing it to
// disk. That keeps the sync at the end of a checkpoint short, which matters because the log's syncs
// queue behind it.
const writeBackBytes = 4 << 20

// keptBytes is how much of the newest history stays in the page cache. Older pages are dropped once
// they are on disk, so that the kernel reuses them. In a virtual machine, touching a page that is
// new or has long been unused costs more than all the other work for a transfer.
const keptBytes = 16 << 20

// writeBack makes the kernel write files to disk early. It runs at most one write-back at a time,
// on a goroutine of its own. It does not make anything durable.
type writeBack struct {
	done chan error // result of the running write-back, or nil if there is none
	from uint64     // History.written when the last write-back began
	err  error      // the first failure: pages may be lost, although a later sync succeeds
}

// step starts a write-back of f up to offset, if none is running and enough has been written since
// the last one.
func (w *writeBack) step(written uint64, f vfs.File, offset int64) {
	if w.done != nil {
		select {
		case err := <-w.done:
			w.ended(err)
		default:
			return
		}
	}
	if w.err != nil || written-w.from < writeBackBytes {
		return
	}
	w.from = written
	done := make(chan error, 1)
	w.done = done
	go func() {
		_, err := f.SyncTo(offset)
		dropCache(f, offset-keptBytes)
		done <- err
	}()
}

func (w *writeBack) ended(err error) {
	w.done = nil
	if err != nil && w.err == nil {
		w.err = fmt.Errorf("write back the history: %w (this server must stop)", err)
	}
}

// wait waits for the running write-back, if any, and returns the first failure.
func (w *writeBack) wait() error {
	if w.done != nil {
		w.ended(<-w.done)
	}
	return w.err
}
