package datadir

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// smallFiles has a copy of every file that went through Dir.Read or Dir.Write, so that a running
// server can verify it and write it again.
type smallFiles struct {
	// mu guards copies. It is also held while a file is written, so that a repair never undoes a write.
	mu     sync.Mutex
	copies map[string]smallFile // by name
}

type smallFile struct {
	magic    Magic
	body     []byte
	required bool
	version  uint64 // rises with every Read and Write
}

func (s *smallFiles) remember(name string, magic Magic, body []byte) {
	if s.copies == nil {
		s.copies = map[string]smallFile{}
	}
	old := s.copies[name]
	s.copies[name] = smallFile{magic: magic, body: bytes.Clone(body), required: old.required, version: old.version + 1}
}

func (s *smallFiles) snapshot() map[string]smallFile {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.copies)
}

// Require makes DamagedFiles report the named small file if it goes missing. The file must have
// been read. Other small files may be removed without being reported.
func (d *Dir) Require(name string) {
	d.small.mu.Lock()
	defer d.small.mu.Unlock()
	if f, ok := d.small.copies[name]; ok {
		f.required = true
		d.small.copies[name] = f
	}
}

// Forget exempts a file that was read from DamagedFiles, because it is not written with Write.
func (d *Dir) Forget(name string) {
	d.small.mu.Lock()
	defer d.small.mu.Unlock()
	delete(d.small.copies, name)
}

// DamagedFiles returns the names of the small files that would prevent the server from starting. It
// reads them through fsys, which may bypass a cache. Any goroutine may call it. It returns only I/O
// errors that do not indicate damage.
func (d *Dir) DamagedFiles(fsys vfs.FS) (names []string, err error) {
	files := d.small.snapshot() // a read that hangs must not keep the event loop from writing
	for _, name := range slices.Sorted(maps.Keys(files)) {
		err := d.verify(fsys, name, files[name])
		if err != nil && d.small.snapshot()[name].version != files[name].version {
			continue // it has just been written, possibly with another magic
		}
		if IsDamage(err) {
			names = append(names, name)
		} else if err != nil {
			return nil, err
		}
	}
	return names, nil
}

func (d *Dir) verify(fsys vfs.FS, name string, f smallFile) error {
	id, _, err := readHeaderFile(fsys, d.File(name), f.magic)
	switch {
	case isNotExist(err) && !f.required:
		return nil
	case err != nil:
		return err
	}
	return d.Belongs(d.File(name), id)
}

// Rewrite restores one of DamagedFiles from memory, unless it has been replaced or removed since.
// It must be called on the goroutine that removes small files, or it could recreate a removed one.
// Errors: ErrForeignDir, because another server's files are never overwritten; those of the disk.
func (d *Dir) Rewrite(name string) error {
	d.small.mu.Lock()
	defer d.small.mu.Unlock()
	if err := d.verify(d.fs, identityName, d.small.copies[identityName]); errors.Is(err, ErrForeignDir) {
		return err
	}
	f := d.small.copies[name]
	if err := d.verify(d.fs, name, f); !IsDamage(err) || errors.Is(err, ErrForeignDir) {
		return err
	}
	return WriteAtomic(d.fs, d.File(name), d.Header(f.magic, f.body))
}
