package raftlog

import (
	"errors"
	"io/fs"
	"sync"
	"sync/atomic"

	"raftbank/internal/storage/datadir"
)

// Deleting a segment can take longer than many appends, so the log only renames it, and deletes the
// file in the background. Every release removes files with such names at its start, so it does not
// matter which of them a crash leaves.

// freeSuffix follows the name of a segment that the log has given up.
const freeSuffix = ".free" + datadir.TempSuffix

// Task is work on the log's files that any goroutine may run. The log learns its result by itself.
type Task interface{ Run() }

// NextTask follows an append or a cut. It returns a task for the caller to run, or nil. A task that
// has failed is an error, and fatal as one of Append is.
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

// unusedFiles are the files of the segments that the log has given up.
type unusedFiles struct {
	pool     []string // to be used again
	surplus  []string // to be deleted
	removing *removal // nil: none is under way
}

// discard takes a segment's name from its file, and queues the file for deletion.
func (u *unusedFiles) discard(d *datadir.Dir, name string) error {
	u.surplus = append(u.surplus, name+freeSuffix)
	return d.FS().Rename(name, name+freeSuffix)
}

// nextRemoval returns the task that deletes the surplus, or nil if there is none or one is under way.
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

// wait returns the result of the last removal. It runs one that has not begun.
func (u *unusedFiles) wait() error {
	r := u.removing
	if r == nil {
		return nil
	}
	u.removing = nil
	return r.run()
}

// close returns once all of the surplus is deleted.
func (u *unusedFiles) close(d *datadir.Dir) error {
	return errors.Join(u.wait(), removeFiles(d, u.surplus))
}

// removal is the Task that deletes files.
type removal struct {
	run   func() error
	ended atomic.Bool
}

// Run implements Task.
func (r *removal) Run() { _ = r.run() } // the log asks for the error

func removeFiles(d *datadir.Dir, files []string) error {
	for _, file := range files {
		if err := d.FS().Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
