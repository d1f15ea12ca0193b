package store

import (
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// simulatedCrash is the panic value with which dyingFS ends the simulated process.
type simulatedCrash struct{}

// runUntilCrash runs f, and reports whether a simulated crash ended it.
func runUntilCrash(f func()) (died bool) {
	defer func() {
		if v := recover(); v != nil {
			if _, ok := v.(simulatedCrash); !ok {
				panic(v)
			}
			died = true
		}
	}()
	f()
	return false
}

// dyingFS counts mutating operations down from left, and simulates a crash at the last one: before
// the operation, or in the middle of a write. If left is 0, it never crashes.
type dyingFS struct {
	vfs.FS
	left int
}

func (d *dyingFS) die() {
	if d.left--; d.left == 0 {
		panic(simulatedCrash{})
	}
}

func (d *dyingFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	d.die()
	f, err := d.FS.Create(name, c)
	return dyingFile{f, d}, err
}

func (d *dyingFS) OpenReadWrite(name string, c vfs.DiskWriteCategory, o ...vfs.OpenOption) (vfs.File, error) {
	f, err := d.FS.OpenReadWrite(name, c, o...)
	return dyingFile{f, d}, err
}

func (d *dyingFS) OpenDir(name string) (vfs.File, error) {
	f, err := d.FS.OpenDir(name)
	return dyingFile{f, d}, err
}

func (d *dyingFS) Remove(name string) error {
	d.die()
	return d.FS.Remove(name)
}

// RemoveAll removes one name at a time, as a real system does, so a crash can interrupt it. It uses
// reverse order to catch code that relies on the order.
func (d *dyingFS) RemoveAll(name string) error {
	if names, err := d.FS.List(name); err == nil {
		slices.Sort(names)
		slices.Reverse(names)
		for _, n := range names {
			if err := d.RemoveAll(d.FS.PathJoin(name, n)); err != nil {
				return err
			}
		}
	}
	d.die()
	return d.FS.RemoveAll(name)
}

func (d *dyingFS) Rename(a, b string) error {
	d.die()
	return d.FS.Rename(a, b)
}

type dyingFile struct {
	vfs.File
	fs *dyingFS
}

func (f dyingFile) Write(p []byte) (int, error) {
	if f.fs.left == 1 {
		_, _ = f.File.Write(p[:len(p)/2])
	}
	f.fs.die()
	return f.File.Write(p)
}

func (f dyingFile) WriteAt(p []byte, off int64) (int, error) {
	if f.fs.left == 1 {
		_, _ = f.File.WriteAt(p[:len(p)/2], off)
	}
	f.fs.die()
	return f.File.WriteAt(p, off)
}

func (f dyingFile) Sync() error {
	f.fs.die()
	return f.File.Sync()
}

func (f dyingFile) SyncData() error {
	f.fs.die()
	return f.File.SyncData()
}

// dyingTable adds a crash point of its dyingFS before every write to an in-memory table.
type dyingTable struct {
	*MemoryTable
	fs *dyingFS
}

func (t dyingTable) Apply(b Batch) error {
	t.fs.die()
	return t.MemoryTable.Apply(b)
}

func (t dyingTable) Ingest(r Run) error {
	t.fs.die()
	return t.MemoryTable.Ingest(r)
}

func (t dyingTable) Append(r Run) error {
	t.fs.die()
	return t.MemoryTable.Append(r)
}

func (t dyingTable) Stage(b Batch) error {
	t.fs.die()
	return t.MemoryTable.Stage(b)
}

func (t dyingTable) Commit() error {
	t.fs.die()
	return t.MemoryTable.Commit()
}

func (t dyingTable) Flush() error {
	t.fs.die()
	return t.MemoryTable.Flush()
}

// RemoveAll counts as one operation for each name that it removes.
func TestDyingFSCanInterruptRemoveAll(t *testing.T) {
	mem := vfs.NewMem()
	require.NoError(t, mem.MkdirAll("/a/b", 0o755))
	for _, name := range []string{"/a/1", "/a/2", "/a/b/3"} {
		overwrite(t, mem, name, nil)
	}
	fs := &dyingFS{FS: mem, left: 4}
	require.True(t, runUntilCrash(func() { require.NoError(t, fs.RemoveAll("/a")) }), "it did not die")

	// Only the first name remains.
	names, err := mem.List("/a")
	require.NoError(t, err)
	require.Equal(t, []string{"1"}, names)
}
