package datadir

import (
	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/support/platform"
)

// Watch detects that a running server's files or data directory have been removed, renamed,
// replaced or unmounted. The process could keep writing through its open descriptors, but the data
// would be lost when it exits. A Watch is not safe for concurrent use, but need not be used by the
// goroutine that owns the log.
type Watch struct {
	dir *Dir // only its immutable fields are used
	// seen holds the inode number of each file at the last Check, or 0 if that is unknown or may
	// change.
	seen map[Watched]uint64
}

// Watched describes a file that a server relies on.
type Watched struct {
	Name string
	// Open is true if the server keeps the file open, so that its inode number is stable. Some file
	// systems renumber other files, so only their existence is checked.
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

// Check returns the first name that no longer exists or that refers to a different file than at the
// last Check, or "" if there is none. files should be recent results of Log.Files and Store.Files.
// A file that the server itself has released since then may be reported too.
func (w *Watch) Check(files []Watched) (lost string) {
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
	// The server replaces IDENTITY itself, so compare its content and not its inode. Damage is left
	// to the scrub, which can repair it only while the server runs.
	id, _, err := w.dir.read(identityName, identityMagic)
	if isGone(err) || err == nil && id != w.dir.id {
		return w.dir.File(identityName)
	}
	return ""
}

// file returns the inode number of f, and whether it exists. If Stat fails for another reason, the
// file counts as existing, because a write will reveal the problem.
func (w *Watch) file(f Watched) (number uint64, there bool) {
	info, err := w.dir.fs.Stat(f.Name)
	if err != nil || !f.Open {
		return 0, !isGone(err)
	}
	return fileNumber(info), true
}

// Unlinked reports whether the name of an open file no longer exists or refers to another file. It
// returns false on file systems without inode numbers.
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

func isGone(err error) bool { return isNotExist(err) || platform.IsNotDir(err) }

// CheckExists returns an ErrGone if the directory itself no longer exists.
func (d *Dir) CheckExists() error {
	if _, err := d.fs.Stat(d.path); isGone(err) {
		return d.GoneError(d.path)
	}
	return nil
}

// GoneError returns the ErrGone for a name that no longer exists or refers to another file.
func (d *Dir) GoneError(name string) error {
	what := "file " + name
	if name == d.path {
		what = "data directory " + name
	}
	return Explain(ErrGone, "%s was removed, moved, replaced or unmounted while the server was running: "+
		"put it back and restart the server. If it is lost and the cluster has no other server, create a new bank from a backup: raftbank restore. "+
		"If the cluster has others, move the remaining files aside, start the server, and run: raftbank replace %s",
		what, d.id.Server)
}

// Watched returns the file MEMBERS, which a log relies on.
func (d *Dir) Watched() Watched { return Watched{Name: d.File(membersName)} }
