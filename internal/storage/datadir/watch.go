package datadir

import (
	"errors"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Watch notices when the names of files that a server has open lead nowhere, or to other files: the directory was removed,
// renamed, replaced or unmounted. The process could go on writing then, but nothing of it would be there after its end.
// One goroutine may use it; it need not be the one that owns the log.
type Watch struct {
	dir *Dir // of which it uses only what never changes
	// seen has the number of the file that stood behind each name at the last look; 0: it is not known, or may change.
	seen map[Watched]uint64
}

// Watched is the name of a file that a server counts on.
type Watched struct {
	Name string
	// Open files keep their number. Of others some file systems forget it, so only that they are there can be told.
	Open bool
	// Replaced counts how often the server itself has put another file under the name.
	Replaced int
}

// Watch returns a Watch for the directory as it is now.
func (d *Dir) Watch() *Watch {
	w := &Watch{dir: d, seen: map[Watched]uint64{}}
	dir := Watched{Name: d.path, Open: true} // LOCK is open in it
	w.seen[dir], _ = w.file(dir)
	return w
}

// Look returns the first name that leads nowhere, or to another file than at the last look, or "". Files are what
// Log.Files and Store.Files returned a moment ago: one that was given up since then may be among the lost.
func (w *Watch) Look(files []Watched) (lost string) {
	last := w.seen
	w.seen = map[Watched]uint64{}
	for _, f := range append([]Watched{{Name: w.dir.path, Open: true}}, files...) {
		number, there := w.file(f)
		if !there || number != 0 && last[f] != 0 && number != last[f] {
			w.seen = last
			return f.Name
		}
		w.seen[f] = number
	}
	// This file is replaced by the server itself, so its content counts. Damage is left to the scrub,
	// which can repair it only while the server runs.
	id, _, err := w.dir.read(identityName, identityMagic)
	if isGone(err) || err == nil && id != w.dir.id {
		return w.dir.File(identityName)
	}
	return ""
}

// file returns the number of the file behind a name. What cannot be looked at counts as there: writing will show what is wrong.
func (w *Watch) file(f Watched) (number uint64, there bool) {
	info, err := w.dir.fs.Stat(f.Name)
	if err != nil || !f.Open {
		return 0, !isGone(err)
	}
	return fileNumber(info), true
}

// Unlinked reports whether the name of an open file now leads nowhere, or to another file. It
// returns false on file systems that do not number their files.
func (d *Dir) Unlinked(name string, f vfs.File) bool {
	open, err := f.Stat()
	if err != nil || fileNumber(open) == 0 {
		return false
	}
	named, err := d.fs.Stat(name)
	if err != nil {
		return isGone(err)
	}
	return fileNumber(named) != fileNumber(open)
}

func isGone(err error) bool { return isNotExist(err) || errors.Is(err, syscall.ENOTDIR) }

// GoneError says that a name leads nowhere any more, or to another file.
func (d *Dir) GoneError(name string) error {
	what := "file " + name
	if name == d.path {
		what = "data directory " + name
	}
	return Explain(ErrGone, "%s was removed, moved, replaced or unmounted while the server was running: "+
		"put it back and restart the server. If it is lost, move the remaining files aside, start the server, and run: raftbank replace %s",
		what, d.id.Server)
}

// Watched returns the file MEMBERS, which a log relies on.
func (d *Dir) Watched() Watched { return Watched{Name: d.File(membersName)} }
