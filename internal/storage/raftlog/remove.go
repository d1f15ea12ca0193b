package raftlog

import (
	"errors"
	"io/fs"
	"sync"
	"sync/atomic"

	"raftbank/internal/storage/datadir"
)

// Deleting a segment can take as long as many appends, so the log only renames the file, and
// deletes it in the background. A crash may leave some of the renamed files. That is harmless,
// because every version of raftbank removes files with datadir.TempSuffix at startup.

// freeSuffix is appended to the file name of a released segment.
const freeSuffix = ".free" + datadir.TempSuffix

// Task is background work on the log's files, which any goroutine may run. The caller need not
// report its completion: the log collects the result itself.
type Task interface{ Run() }

// NextTask should be called after an append or a compaction. It returns a task for the caller to
// run, or nil if there is none. If an earlier task failed, NextTask returns its error, which is
// fatal as with Append.
func (l *Log) NextTask() (Task, error) {
	p, err := l.Prepare()
	if err != nil {
		return nil, err
	}
	if p != nil {
		return p, nil
	}
	task, err := l.unused.nextRemoval(l.dir)
	if err != nil {
		return nil, l.fail("delete a segment", err)
	}
	return task, nil
}

// unusedFiles tracks the files of released segments.
type unusedFiles struct {
	pool     []string // to be recycled
	extra    int      // how many files pool may have beyond poolSegments
	surplus  []string // to be deleted
	removing *removal // the deletion in progress, or nil
	// recycleFrom is the first segment whose file may be recycled. A purge sets it.
	recycleFrom uint64
}

// discard renames a segment's file so that Open ignores it, and queues it for deletion.
func (u *unusedFiles) discard(d *datadir.Dir, name string) error {
	u.surplus = append(u.surplus, name+freeSuffix)
	return d.FS().Rename(name, name+freeSuffix)
}

// nextRemoval returns a task that deletes the surplus files. It returns nil if there are none, or
// if the previous removal has not finished.
func (u *unusedFiles) nextRemoval(d *datadir.Dir) (Task, error) {
	if u.removing != nil && !u.removing.ended.Load() {
		return nil, nil
	}
	if err := u.wait(); err != nil || len(u.surplus) == 0 {
		return nil, err
	}
	r, files := new(removal), u.surplus
	r.run = sync.OnceValue(func() error {
		defer r.ended.Store(true)
		return removeFiles(d, files)
	})
	u.removing, u.surplus = r, nil
	return r, nil
}

// wait waits for the current removal, if any, and returns its result. If the removal has not begun,
// it runs on the calling goroutine.
func (u *unusedFiles) wait() error {
	r := u.removing
	if r == nil {
		return nil
	}
	u.removing = nil
	return r.run()
}

// close deletes all surplus files before it returns.
func (u *unusedFiles) close(d *datadir.Dir) error {
	return errors.Join(u.wait(), removeFiles(d, u.surplus))
}

// removal is the Task that deletes files.
type removal struct {
	run   func() error
	ended atomic.Bool
}

// Run implements Task.
func (r *removal) Run() { _ = r.run() } // the log collects the error later

func removeFiles(d *datadir.Dir, files []string) error {
	for _, file := range files {
		if err := d.FS().Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
