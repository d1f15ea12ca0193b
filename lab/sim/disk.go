package sim

import (
	"errors"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/storage/store"
)

// A server must sync its data before it acknowledges it, and must sync a directory before it relies
// on a new file name. A missing sync shows only in a power failure, so the simulated disk keeps two
// versions of everything: what a process reads, and what is durable. If a server writes three
// sectors and loses power before the sync, any subset of the three may survive.
//
// This file has the file system and its transient faults, diskfile.go has open files, and
// diskdamage.go corrupts durable data. docs/internals/simulation.md has the fault model.

// sectorBytes is the unit that a disk writes atomically.
const sectorBytes = 512

// These errors imitate EIO, ENOSPC and EMFILE.
var (
	errIO      = errors.New("simulated input/output error")
	errFull    = errors.New("simulated disk is full")
	errNoFiles = errors.New("simulated process has too many open files")
)

// crashSignal is the panic value of an injected crash. server.do recovers it.
type crashSignal struct {
	power bool
	where string
}

// inode is a file. data is what readers see through the page cache. The other fields describe the
// durable content, which is certain to survive a power failure.
type inode struct {
	data []byte
	// old has the durable content of each sector that was written and not yet synced.
	old map[int64][]byte
	// lost has the durable content of each sector whose sync failed. As on Linux, the cache marks
	// these sectors clean, so a later sync skips them unless they are written again.
	lost        map[int64][]byte
	durableSize int64 // the file's durable size
	// badSectors cannot be read until they are written as a whole.
	badSectors []int64
}

// nameOp is an atomic change to directory entries: names[i] now refers to files[i], or is removed
// if that is nil. A rename from a to b is {names: {a, b}, files: {nil, file}}.
type nameOp struct {
	names []string
	files []*inode
}

// disk is one server's disk and file system, a deterministic vfs.FS. A power failure keeps or loses
// each unsynced sector independently, and keeps a prefix of the unsynced directory changes.
type disk struct {
	vfs.FS // nil, so a call of an unimplemented method panics
	rng    random
	note   diskNote
	names  map[string]*inode // files by path; directories are in dirs
	// durableNames is the durable version of names, and pending has the changes that it lacks.
	durableNames map[string]*inode
	pending      []nameOp
	dirs         map[string]bool
	locked       bool
	tables       map[string]*store.MemoryTable // the in-memory replacements for Pebble, by path

	// countFault is called when a fault hits an operation or damages a file.
	countFault func(fault)
	// dieAfter, if not 0, counts down the modifying operations until the process crashes. With
	// diePower, that crash is a power failure.
	dieAfter int
	diePower bool
	// failSyncs is the number of upcoming syncs that will fail.
	failSyncs int
	// failReadAt and failWriteAt, if not 0, count down to the read or write that fails.
	failReadAt, failWriteAt int
	full, noFiles           bool
	damages                 []*damage
	// historyDamaged says that damageFile has struck a history file, which the server can repair.
	historyDamaged bool
	lost           lostRange // see lostblock.go
	// misread makes the next read of a whole log segment return a wrong sector. didMisread records
	// that this has happened to the current process.
	misread, didMisread bool
	// hang, if set, is called in the middle of the next read of a history file (slowjobs.go).
	hang func()
}

// diskNote is called for every read and change, to add it to the trace hash.
type diskNote func(op byte, name string, offset int64, size int)

// These codes identify disk operations in the trace hash.
const (
	opCreate    = 'c'
	opLink      = 'l'
	opRename    = 'n'
	opRemove    = 'm'
	opRemoveAll = 'M'
	opRead      = 'R'
	opWrite     = 'w'
	opSync      = 's'
	opApply     = 'A' // the codes from here on are operations on a table
	opIngest    = 'I'
	opFlush     = 'F'
	opStage     = 'G'
	opCommit    = 'K'
)

func newDisk(rng random, note diskNote) *disk {
	return &disk{rng: rng, note: note, names: map[string]*inode{}, durableNames: map[string]*inode{}, dirs: map[string]bool{"/": true},
		tables: map[string]*store.MemoryTable{}, countFault: func(fault) {}}
}

// crashIfDue crashes the process if dieAfter runs out. Modifying operations call it first.
func (d *disk) crashIfDue() {
	if d.dieAfter == 0 {
		return
	}
	if d.dieAfter--; d.dieAfter == 0 {
		d.countFault(faultDiskCrash)
		panic(crashSignal{power: d.diePower, where: "in a disk operation"})
	}
}

// release cleans up after a process has ended: it frees the lock, cancels the faults aimed at that
// process, and drops some of the tables' unflushed writes.
func (d *disk) release() {
	d.locked, d.dieAfter, d.failSyncs, d.failReadAt, d.failWriteAt = false, 0, 0, 0, 0
	d.misread, d.didMisread = false, false
	for _, name := range slices.Sorted(maps.Keys(d.tables)) {
		if n := d.tables[name].Pending(); n > 0 {
			d.tables[name].Crash(d.rng.IntN(n + 1))
		}
		_ = d.tables[name].Close() // discards what is staged, and never fails
	}
}

// heal ends the disk's transient faults. Damaged content stays damaged.
func (d *disk) heal() {
	d.dieAfter, d.failSyncs, d.failReadAt, d.failWriteAt, d.full, d.noFiles, d.misread = 0, 0, 0, 0, false, false, false
}

// syncFails reports whether the current sync must fail, and uses up that failure.
func (d *disk) syncFails() bool {
	if d.failSyncs == 0 {
		return false
	}
	d.failSyncs--
	d.countFault(faultFsync)
	return true
}

// countDown decrements a countdown and reports whether it has just reached 0. At 0 it is inactive.
func countDown(countdown *int) bool {
	if *countdown == 0 {
		return false
	}
	*countdown--
	return *countdown == 0
}

// crash imitates a power failure: a random part of the unsynced changes is lost.
func (d *disk) crash() {
	d.release()
	keep := 0
	if len(d.pending) > 0 {
		keep = d.rng.IntN(len(d.pending) + 1)
	}
	for _, op := range d.pending[:keep] {
		d.applyNameOp(d.durableNames, op)
	}
	d.pending = nil
	d.names = maps.Clone(d.durableNames)
	loss := pick(d.rng, []float64{0.5, 0.5, 0.05})
	for _, name := range slices.Sorted(maps.Keys(d.names)) {
		d.names[name].crash(d.rng, loss)
		// Bring back a directory if the removal of its files was lost. This never fails.
		_ = d.MkdirAll(path.Dir(name), 0)
	}
}

// applyNameOp applies op to a map of files by path.
func (d *disk) applyNameOp(to map[string]*inode, op nameOp) {
	for i, name := range op.names {
		if op.files[i] == nil {
			delete(to, name)
		} else {
			to[name] = op.files[i]
		}
	}
}

// change applies a nameOp, which becomes durable at the next sync of a directory.
func (d *disk) change(names []string, files []*inode) {
	op := nameOp{names: names, files: files}
	d.applyNameOp(d.names, op)
	d.pending = append(d.pending, op)
}

// crash reverts each unsynced sector, and any unsynced growth of the file, with probability loss.
func (n *inode) crash(rng random, loss float64) {
	for _, set := range []map[int64][]byte{n.old, n.lost} {
		for _, s := range slices.Sorted(maps.Keys(set)) {
			if rng.chance(loss) {
				n.restore(s, set[s])
			}
		}
	}
	if int64(len(n.data)) > n.durableSize && rng.chance(loss) {
		n.data = n.data[:n.durableSize]
	}
	n.old, n.lost = nil, nil
	n.durableSize = int64(len(n.data))
}

func (n *inode) restore(sector int64, old []byte) {
	at := sector * sectorBytes
	if at >= int64(len(n.data)) {
		return
	}
	end := min(at+sectorBytes, int64(len(n.data)))
	clear(n.data[at:end])
	copy(n.data[at:end], old)
}

// writeAt writes to the page cache, after saving the durable content of each affected sector.
func (n *inode) writeAt(p []byte, off int64) {
	end := off + int64(len(p))
	if n.old == nil {
		n.old = map[int64][]byte{}
	}
	for s := off / sectorBytes; s*sectorBytes < end; s++ {
		if old, ok := n.lost[s]; ok {
			n.old[s] = old
			delete(n.lost, s)
		}
		if _, ok := n.old[s]; !ok {
			from := min(s*sectorBytes, int64(len(n.data)))
			n.old[s] = slices.Clone(n.data[from:min(from+sectorBytes, int64(len(n.data)))])
		}
	}
	if end > int64(len(n.data)) {
		n.data = append(n.data, make([]byte, end-int64(len(n.data)))...)
	}
	copy(n.data[off:], p)
	n.badSectors = slices.DeleteFunc(n.badSectors, func(s int64) bool { return off <= s*sectorBytes && (s+1)*sectorBytes <= end })
}

func (n *inode) sync() { n.old, n.durableSize = nil, int64(len(n.data)) }

// failSync imitates a failed fsync: the dirty sectors are marked clean without being written.
func (n *inode) failSync() {
	if n.lost == nil {
		n.lost = map[int64][]byte{}
	}
	maps.Copy(n.lost, n.old)
	n.old = nil
}

func pathError(op, name string, err error) error { return &fs.PathError{Op: op, Path: name, Err: err} }

func (d *disk) find(op, name string) (*inode, error) {
	n := d.names[name]
	if n == nil {
		return nil, pathError(op, name, fs.ErrNotExist)
	}
	return n, nil
}

// Create implements vfs.FS.
func (d *disk) Create(name string, _ vfs.DiskWriteCategory) (vfs.File, error) {
	d.crashIfDue()
	if d.noFiles {
		d.countFault(faultNoFiles)
		return nil, pathError("create", name, errNoFiles)
	}
	if !d.dirs[path.Dir(name)] {
		return nil, pathError("create", name, fs.ErrNotExist)
	}
	n := &inode{}
	d.note(opCreate, name, 0, 0)
	d.change([]string{name}, []*inode{n})
	return &file{disk: d, name: name, node: n}, nil
}

// Link implements vfs.FS.
func (d *disk) Link(oldname, newname string) error {
	d.crashIfDue()
	n, err := d.find("link", oldname)
	if err != nil {
		return err
	}
	if d.names[newname] != nil {
		return pathError("link", newname, fs.ErrExist)
	}
	d.note(opLink, newname, 0, 0)
	d.change([]string{newname}, []*inode{n})
	return nil
}

// Open implements vfs.FS.
func (d *disk) Open(name string, _ ...vfs.OpenOption) (vfs.File, error) {
	if d.noFiles {
		d.countFault(faultNoFiles)
		return nil, pathError("open", name, errNoFiles)
	}
	n, err := d.find("open", name)
	if err != nil {
		return nil, err
	}
	return &file{disk: d, name: name, node: n}, nil
}

// OpenReadWrite implements vfs.FS.
func (d *disk) OpenReadWrite(name string, c vfs.DiskWriteCategory, _ ...vfs.OpenOption) (vfs.File, error) {
	if d.names[name] == nil {
		return d.Create(name, c)
	}
	return d.Open(name)
}

// OpenDir implements vfs.FS.
func (d *disk) OpenDir(name string) (vfs.File, error) {
	if d.noFiles {
		d.countFault(faultNoFiles)
		return nil, pathError("open", name, errNoFiles)
	}
	if !d.dirs[name] {
		return nil, pathError("open", name, fs.ErrNotExist)
	}
	return &file{disk: d, name: name}, nil
}

// Remove implements vfs.FS.
func (d *disk) Remove(name string) error {
	d.crashIfDue()
	if _, err := d.find("remove", name); err != nil {
		return err
	}
	d.note(opRemove, name, 0, 0)
	d.change([]string{name}, []*inode{nil})
	return nil
}

// RemoveAll implements vfs.FS.
func (d *disk) RemoveAll(dir string) error {
	d.crashIfDue()
	d.note(opRemoveAll, dir, 0, 0)
	within := func(name string) bool { return name == dir || strings.HasPrefix(name, dir+"/") }
	for _, name := range slices.Sorted(maps.Keys(d.names)) {
		if within(name) {
			d.change([]string{name}, []*inode{nil})
		}
	}
	// order does not matter: each name is tested independently
	maps.DeleteFunc(d.dirs, func(name string, _ bool) bool { return within(name) })
	maps.DeleteFunc(d.tables, func(name string, _ *store.MemoryTable) bool { return within(name) }) // order does not matter: likewise
	return nil
}

// Rename implements vfs.FS.
func (d *disk) Rename(oldname, newname string) error {
	d.crashIfDue()
	n, err := d.find("rename", oldname)
	if err != nil {
		return err
	}
	d.note(opRename, oldname, 0, 0)
	d.note(opRename, newname, 0, 0)
	d.change([]string{oldname, newname}, []*inode{nil, n})
	return nil
}

// MkdirAll implements vfs.FS. Directories are durable at once; only their files can be lost.
func (d *disk) MkdirAll(dir string, _ fs.FileMode) error {
	for p := dir; !d.dirs[p]; p = path.Dir(p) {
		d.dirs[p] = true
	}
	return nil
}

type diskLock struct{ disk *disk }

func (l diskLock) Close() error {
	l.disk.locked = false
	return nil
}

// Lock implements vfs.FS.
func (d *disk) Lock(name string) (io.Closer, error) {
	if d.locked {
		return nil, pathError("lock", name, errors.New("resource temporarily unavailable"))
	}
	d.locked = true
	return diskLock{d}, nil
}

// List implements vfs.FS.
func (d *disk) List(dir string) ([]string, error) {
	if !d.dirs[dir] {
		return nil, pathError("list", dir, fs.ErrNotExist)
	}
	var names []string
	for _, name := range slices.Sorted(maps.Keys(d.names)) {
		if path.Dir(name) == dir {
			names = append(names, path.Base(name))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(d.dirs)) {
		if path.Dir(name) == dir && name != dir {
			names = append(names, path.Base(name))
		}
	}
	return names, nil
}

// Stat implements vfs.FS.
func (d *disk) Stat(name string) (vfs.FileInfo, error) {
	if d.dirs[name] {
		return info{name: path.Base(name), dir: true}, nil
	}
	n, err := d.find("stat", name)
	if err != nil {
		return nil, err
	}
	return info{name: path.Base(name), size: int64(len(n.data))}, nil
}

// PathBase implements vfs.FS.
func (d *disk) PathBase(p string) string { return path.Base(p) }

// PathJoin implements vfs.FS.
func (d *disk) PathJoin(elem ...string) string { return path.Join(elem...) }

// PathDir implements vfs.FS.
func (d *disk) PathDir(p string) string { return path.Dir(p) }
