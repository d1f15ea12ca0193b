package datadir

import (
	"github.com/cockroachdb/pebble/v2/vfs"
)

// FS returns the file system that the directory is on.
func (d *Dir) FS() vfs.FS { return d.fs }

// Path returns where the directory is.
func (d *Dir) Path() string { return d.path }

// File returns the path of a file in the directory.
func (d *Dir) File(name string) string { return d.fs.PathJoin(d.path, name) }

// Sync makes the names in the directory durable.
func (d *Dir) Sync() error { return SyncDir(d.fs, d.path) }

// Write puts a small file that bears the directory's identity under a name, complete and durable, or leaves what was there.
func (d *Dir) Write(name string, magic Magic, body []byte) error {
	d.small.mu.Lock()
	defer d.small.mu.Unlock()
	d.small.remember(name, magic, body)
	return WriteAtomic(d.fs, d.File(name), d.Header(magic, body))
}

// Read returns the body of a file that Write wrote. The error is an fs.ErrNotExist if there is none.
// Errors: ErrDamaged, ErrForeignDir, ErrNewerFormat.
func (d *Dir) Read(name string, magic Magic) (body []byte, err error) {
	d.small.mu.Lock()
	defer d.small.mu.Unlock()
	id, body, err := d.read(name, magic)
	if err == nil {
		err = d.Belongs(d.File(name), id)
	}
	if err != nil {
		return nil, err
	}
	d.small.remember(name, magic, body)
	return body, nil
}

// read is Read for a file of any identity.
func (d *Dir) read(name string, magic Magic) (id Identity, body []byte, err error) {
	return readHeaderFile(d.fs, d.File(name), magic)
}

func readHeaderFile(fsys vfs.FS, name string, magic Magic) (id Identity, body []byte, err error) {
	raw, err := readSmall(fsys, name)
	if err != nil {
		return id, nil, err
	}
	if len(raw) > maxSmallFile {
		return id, nil, Damaged(name, "is larger than %d bytes", maxSmallFile)
	}
	return decodeHeader(name, raw, magic)
}

// Header returns what a file of the directory begins with: magic, version, identity, a small body, and their checksum.
func (d *Dir) Header(magic Magic, body []byte) []byte { return appendHeader(nil, magic, d.id, body) }

// CheckHeader returns the body of the header at the start of a file of the directory. name is the file's path.
// Errors: ErrDamaged, ErrForeignDir, ErrNewerFormat.
func (d *Dir) CheckHeader(name string, raw []byte, magic Magic) (body []byte, err error) {
	id, body, err := decodeHeader(name, raw, magic)
	if err != nil {
		return nil, err
	}
	return body, d.Belongs(name, id)
}

// Belongs checks that a file in the directory was written for it.
func (d *Dir) Belongs(name string, id Identity) error {
	if id == d.id {
		return nil
	}
	return Explain(ErrForeignDir,
		"%s belongs to server %s of %s (incarnation %d), but its directory belongs to server %s of %s (incarnation %d): move the file back to its original directory",
		name, id.Server, id.Shard, id.Incarnation, d.id.Server, d.id.Shard, d.id.Incarnation)
}

// Whose returns whose data directory stands at a path.
// Errors: it is none, or its identity cannot be read.
func Whose(fsys vfs.FS, path string) (Identity, error) {
	name := fsys.PathJoin(path, identityName)
	raw, err := readSmall(fsys, name)
	if err != nil {
		return Identity{}, err
	}
	id, _, err := decodeHeader(name, raw, identityMagic)
	return id, err
}
