package daemon

import (
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/storage/datadir"
)

// watchEveryTicks is how often a server checks that its files still exist: twice a second.
const watchEveryTicks = 10

// measureEveryChecks is how often a check also measures the size of the data directory.
const measureEveryChecks = 10

// A watch periodically checks that the files that a server writes have not been deleted or
// replaced, and measures the free disk space. Writes to a deleted file still succeed, so the server
// would not notice otherwise. Each check runs on its own goroutine, because it may block on the
// disk. The methods of a nil watch, except finish, do nothing.
type watch struct {
	files    func() []datadir.Watched // the files in use now; called on the loop's goroutine
	check    func([]datadir.Watched) checkResult
	gone     func(name string) error // returns the error for a lost file
	ticks    int
	checking []datadir.Watched // the files of the running check; nil if none is running
	found    chan checkResult  // capacity 1; receives the result of the running check
}

// A checkResult is the result of one check of a watch.
type checkResult struct {
	lost string        // a file that was deleted or replaced, or ""
	disk vfs.DiskUsage // zero if unknown
	used uint64        // size of the data directory; 0 if this check did not measure it
}

func (n *node) newWatch() *watch {
	files := func() []datadir.Watched { return append(n.server.Log().Files(), n.server.Store().Files()...) }
	w := n.dir.Watch()
	w.Check(files()) // records the files' identities; the next check reports any loss
	n.diskBytes = treeSize(n.dir.FS(), n.dir.Path())
	looks := 0 // needs no lock: checks run one at a time
	look := func(files []datadir.Watched) (s checkResult) {
		if looks++; looks%measureEveryChecks == 0 {
			s.used = treeSize(n.dir.FS(), n.dir.Path())
		}
		s.lost = w.Check(files)
		s.disk, _ = n.dir.FS().GetDiskUsage(n.dir.Path())
		return s
	}
	gone := func(name string) error { return n.server.Store().GoneError(name) }
	return &watch{files: files, check: look, gone: gone, found: make(chan checkResult, 1)}
}

// treeSize returns the size of the files in and below a directory. Files that are deleted during
// the walk count as empty.
func treeSize(fs vfs.FS, dir string) (bytes uint64) {
	names, _ := fs.List(dir)
	for _, name := range names {
		path := fs.PathJoin(dir, name)
		if info, err := fs.Stat(path); err == nil && info.IsDir() {
			bytes += treeSize(fs, path)
		} else if err == nil {
			bytes += uint64(info.Size())
		}
	}
	return bytes
}

// results returns the channel on which a check delivers its result.
func (w *watch) results() <-chan checkResult {
	if w == nil {
		return nil
	}
	return w.found
}

// tick starts a check if one is due.
func (w *watch) tick() {
	if w == nil || w.checking != nil {
		return
	}
	if w.ticks++; w.ticks < watchEveryTicks {
		return
	}
	files := w.files()
	w.ticks, w.checking = 0, files
	go func() { w.found <- w.check(files) }()
}

// finish ends the running check, and returns an error if it found a lost file. A file that the
// server itself has removed or replaced since the check began does not count as lost.
func (w *watch) finish(lost string) error {
	i := slices.IndexFunc(w.checking, func(f datadir.Watched) bool { return f.Name == lost })
	givenUp := i >= 0 && !slices.Contains(w.files(), w.checking[i])
	w.checking = nil
	if lost == "" || givenUp {
		return nil
	}
	return w.gone(lost)
}
