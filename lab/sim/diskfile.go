package sim

import (
	"fmt"
	"io"
	"io/fs"
	"path"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// file is an open file, or a directory if node is nil.
type file struct {
	vfs.File // nil, so a call of an unimplemented method panics
	disk     *disk
	name     string
	node     *inode
	pos      int64
	closed   bool
}

// Close implements vfs.File.
func (f *file) Close() error {
	f.closed = true
	return nil
}

// Read implements vfs.File.
func (f *file) Read(p []byte) (int, error) {
	n, err := f.ReadAt(p, f.pos)
	f.pos += int64(n)
	if n > 0 && err == io.EOF {
		err = nil
	}
	return n, err
}

// ReadAt implements vfs.File.
func (f *file) ReadAt(p []byte, off int64) (int, error) {
	if f.closed {
		return 0, pathError("read", f.name, fs.ErrClosed)
	}
	if f.disk.hang != nil && f.isHistory() {
		return f.readAndHang(p, off)
	}
	f.disk.note(opRead, f.name, off, len(p))
	if countDown(&f.disk.failReadAt) {
		f.disk.countFault(faultRead)
		return 0, pathError("read", f.name, errIO)
	}
	if !f.node.readable(off, len(p)) || f.disk.lost.overlaps(f.node, off, len(p)) {
		return 0, pathError("read", f.name, syscall.EIO)
	}
	if off >= int64(len(f.node.data)) {
		return 0, io.EOF
	}
	n := copy(p, f.node.data[off:])
	// faultMisread corrupts only the reader's copy, in a read of a whole log segment.
	if f.disk.misread && off == 0 && n == len(f.node.data) {
		if _, ok := segmentOf(f.name); ok && f.disk.damageIn(p, f.node, faultMisdirect) {
			f.disk.misread, f.disk.didMisread = false, true
			f.disk.countFault(faultMisread)
		}
	}
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

// Write implements vfs.File.
func (f *file) Write(p []byte) (int, error) {
	n, err := f.WriteAt(p, f.pos)
	f.pos += int64(n)
	return n, err
}

// write writes to the page cache. The data is not durable until Sync.
func (f *file) write(p []byte, off int64) {
	f.disk.note(opWrite, f.name, off, len(p))
	f.node.writeAt(p, off)
}

// WriteAt implements vfs.File. A crash or an I/O error can leave a prefix of p written.
func (f *file) WriteAt(p []byte, off int64) (int, error) {
	// dieAfter is 1 if the process is about to crash in this write.
	if f.disk.dieAfter == 1 && f.disk.rng.chance(0.5) {
		f.write(p[:f.disk.rng.IntN(len(p)+1)], off)
	}
	f.disk.crashIfDue()
	switch {
	case countDown(&f.disk.failWriteAt):
		f.disk.countFault(faultWrite)
		f.write(p[:f.disk.rng.IntN(len(p)+1)], off)
		return 0, pathError("write", f.name, errIO)
	case f.disk.full && off+int64(len(p)) > int64(len(f.node.data)):
		f.disk.countFault(faultFull)
		return 0, pathError("write", f.name, errFull)
	}
	f.write(p, off)
	return len(p), nil
}

// Preallocate implements vfs.File.
func (f *file) Preallocate(_, _ int64) error { return nil }

// Stat implements vfs.File.
func (f *file) Stat() (vfs.FileInfo, error) {
	return info{name: path.Base(f.name), size: int64(len(f.node.data))}, nil
}

// Sync implements vfs.File.
func (f *file) Sync() error {
	d := f.disk
	d.crashIfDue()
	d.note(opSync, f.name, 0, d.failSyncs)
	if f.node != nil && d.syncFails() {
		f.node.failSync()
		return fmt.Errorf("sync %s: %w", f.name, errIO)
	}
	if f.node != nil {
		f.node.sync()
		return nil
	}
	// Syncing one directory syncs them all, because they share a journal as in ext4 and XFS.
	for _, op := range d.pending {
		d.applyNameOp(d.durableNames, op)
	}
	d.pending = nil
	return nil
}

// SyncTo implements vfs.File.
func (f *file) SyncTo(int64) (bool, error) { return true, f.Sync() }

// SyncData implements vfs.File.
func (f *file) SyncData() error { return f.Sync() }

// Fd implements vfs.File.
func (f *file) Fd() uintptr { return vfs.InvalidFd }

// info describes a file.
type info struct {
	vfs.FileInfo // nil, so a call of an unimplemented method panics
	name         string
	size         int64
	dir          bool
}

// Name implements fs.FileInfo.
func (i info) Name() string { return i.name }

// Size implements fs.FileInfo.
func (i info) Size() int64 { return i.size }

// IsDir implements fs.FileInfo.
func (i info) IsDir() bool { return i.dir }

// Sys implements fs.FileInfo. Simulated files have no inode numbers.
func (i info) Sys() any { return nil }
