package daemon

import (
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/storage/datadir"
)

// watchEveryTicks is how often a server looks whether its files are still there: twice a second.
const watchEveryTicks = 10

// measureEveryLooks is how often a look also measures the data directory.
const measureEveryLooks = 10

// watch looks whether the names of the files that a server writes to still lead to them, and what is free of its disk. The looks are made on a goroutine of
// their own: they may wait for the disk.
type watch struct {
	files func() []datadir.Watched // that count now; called on the loop's goroutine
	look  func([]datadir.Watched) sight
	gone  func(name string) error // the error of a lost one
	ticks int
	asked []datadir.Watched // of the look under way; nil: there is none
	found chan sight        // capacity 1: its result
}

// sight is what a look has found.
type sight struct {
	lost string        // a name that leads nowhere; "": there is none
	disk vfs.DiskUsage // zero: the system does not say
	used uint64        // bytes in the data directory; 0: not measured this time
}

func (n *node) newWatch() *watch {
	files := func() []datadir.Watched { return append(n.server.Log().Files(), n.server.Store().Files()...) }
	w := n.dir.Watch()
	w.Look(files()) // remembers which files they are; what is lost already, the next look finds
	n.diskBytes = treeSize(n.dir.FS(), n.dir.Path())
	looks := 0 // they run one at a time
	look := func(files []datadir.Watched) (s sight) {
		if looks++; looks%measureEveryLooks == 0 {
			s.used = treeSize(n.dir.FS(), n.dir.Path())
		}
		s.lost = w.Look(files)
		s.disk, _ = n.dir.FS().GetDiskUsage(n.dir.Path())
		return s
	}
	gone := func(name string) error { return n.server.Store().GoneError(name) }
	return &watch{files: files, look: look, gone: gone, found: make(chan sight, 1)}
}

// treeSize returns the size of the files in and below a directory. Files that are deleted meanwhile
// count as empty.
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

// results returns the channel of what looks have found.
func (w *watch) results() <-chan sight {
	if w == nil {
		return nil
	}
	return w.found
}

// tick begins a look if it is time for one.
func (w *watch) tick() {
	if w == nil || w.asked != nil {
		return
	}
	if w.ticks++; w.ticks < watchEveryTicks {
		return
	}
	files := w.files()
	w.ticks, w.asked = 0, files
	go func() { w.found <- w.look(files) }()
}

// judge takes the result of a look. A file that the server has given up or replaced meanwhile is no loss.
func (w *watch) judge(lost string) error {
	i := slices.IndexFunc(w.asked, func(f datadir.Watched) bool { return f.Name == lost })
	givenUp := i >= 0 && !slices.Contains(w.files(), w.asked[i])
	w.asked = nil
	if lost == "" || givenUp {
		return nil
	}
	return w.gone(lost)
}
