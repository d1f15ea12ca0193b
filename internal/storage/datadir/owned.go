package datadir

import (
	"github.com/cockroachdb/pebble/v2/vfs"
)

// FS returns the file system that the directory is on.
func (d *Dir) FS() vfs.FS { return d.fs }

// Path returns the directory's path.
func (d *Dir) Path() string { return d.path }

// File returns the path of a file in the directory.
func (d *Dir) File(name string) string { return d.fs.PathJoin(d.path, name) }

// Sync syncs the directory itself; see SyncDir.
func (d *Dir) Sync() error { return SyncDir(d.fs, d.path) }

// Write atomically and durably creates or replaces a small file, which consists of a header with
// the directory's identity and the given body.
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

// read is like Read, but returns the file's identity instead of checking it.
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

// Header returns the encoded header for a file of the directory: magic, version, identity, body and
// checksum.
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

// Belongs returns ErrForeignDir unless id, which was read from the file name, is the directory's
// identity.
func (d *Dir) Belongs(name string, id Identity) error {
	if id == d.id {
		return nil
	}
	return Explain(ErrForeignDir,
		"%s belongs to server %s of %s (incarnation %d), but its directory belongs to server %s of %s (incarnation %d): move the file back to its original directory",
		name, id.Server, id.Shard, id.Incarnation, d.id.Server, d.id.Shard, d.id.Incarnation)
}

// ReadIdentity returns the identity of the data directory at path, without locking it. It fails if
// path is not a data directory or its identity cannot be read.
func ReadIdentity(fsys vfs.FS, path string) (Identity, error) {
	name := fsys.PathJoin(path, identityName)
	raw, err := readSmall(fsys, name)
	if err != nil {
		return Identity{}, err
	}
	id, _, err := decodeHeader(name, raw, identityMagic)
	return id, err
}
