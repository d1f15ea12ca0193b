package store

import (
	"bytes"
	"errors"
	"hash/crc32"
	"io"
	"math"
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/scrub"
)

// pebbleFiles is a file system that remembers what a database's manifest and options must contain.
// The files cannot show that themselves: the options have no checksum, and a damaged manifest looks
// like one that is being written.
type pebbleFiles struct {
	vfs.FS
	dir         string
	optionsName string
	options     []byte

	mu        sync.Mutex           // guards manifests
	manifests map[string]prefixSum // what is synced of each, by path
}

// prefixSum is the length and the checksum of the beginning of a file.
type prefixSum struct {
	bytes int64
	crc   uint32
}

// Write implements io.Writer.
func (s *prefixSum) Write(b []byte) (int, error) {
	s.bytes += int64(len(b))
	s.crc = crc32.Update(s.crc, crc32.IEEETable, b)
	return len(b), nil
}

// copyPrefix copies up to that many bytes of a file.
func copyPrefix(to io.Writer, fsys vfs.FS, name string, limit int64) error {
	f, err := fsys.Open(name)
	if err != nil {
		return err
	}
	_, err = io.Copy(to, io.LimitReader(f, limit))
	return errors.Join(err, f.Close())
}

// Unwrap implements vfs.FS.
func (p *pebbleFiles) Unwrap() vfs.FS { return p.FS }

// Create implements vfs.FS.
func (p *pebbleFiles) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := p.FS.Create(name, c)
	if err != nil || !strings.HasPrefix(p.PathBase(name), "MANIFEST-") {
		return f, err
	}
	return &manifestFile{File: f, files: p, name: name}, nil
}

// manifestFile is a manifest that Pebble appends to.
type manifestFile struct {
	vfs.File
	files   *pebbleFiles
	name    string
	written prefixSum
}

// Write implements vfs.File. After a failure, Pebble writes no more.
func (f *manifestFile) Write(b []byte) (int, error) {
	_, _ = f.written.Write(b) // first, because the file may change b
	return f.File.Write(b)
}

// Sync implements vfs.File.
func (f *manifestFile) Sync() error {
	if err := f.File.Sync(); err != nil {
		return err
	}
	f.files.mu.Lock()
	defer f.files.mu.Unlock()
	f.files.manifests[f.name] = f.written
	return nil
}

// rememberManifest records the manifest's checksum. It is called before the database is opened,
// because Pebble keeps that manifest until the first change.
func (p *pebbleFiles) rememberManifest() error {
	names, err := pebble.Peek(p.dir, p.FS)
	if err != nil || !names.Exists {
		return err
	}
	var sum prefixSum
	err = copyPrefix(&sum, p.FS, names.ManifestFilename, math.MaxInt64)
	p.manifests[names.ManifestFilename] = sum
	return err
}

// rememberOptions records the options file. It is called after the database is opened, which writes
// that file.
func (p *pebbleFiles) rememberOptions() error {
	names, err := pebble.Peek(p.dir, p.FS)
	if err != nil {
		return err
	}
	var content bytes.Buffer
	err = copyPrefix(&content, p.FS, names.OptionsFilename, math.MaxInt64)
	p.optionsName, p.options = names.OptionsFilename, content.Bytes()
	return err
}

// repairOptions writes the options again if they have changed.
func (p *pebbleFiles) repairOptions() (repaired bool, err error) {
	var content bytes.Buffer
	err = copyPrefix(&content, scrub.Uncached{FS: p.FS}, p.optionsName, int64(len(p.options))+1)
	if !datadir.IsDamage(err) && (err != nil || bytes.Equal(content.Bytes(), p.options)) {
		return false, err
	}
	return true, datadir.WriteAtomic(p.FS, p.optionsName, bytes.Clone(p.options))
}

// verifyManifest verifies the markers, and the manifest that they name.
func (p *pebbleFiles) verifyManifest() error {
	names, err := pebble.Peek(p.dir, p.FS)
	if err != nil {
		return openError(p.dir, err)
	}
	p.mu.Lock()
	want, known := p.manifests[names.ManifestFilename]
	p.mu.Unlock()
	if !known || names.FormatMajorVersion == pebble.FormatDefault {
		return datadir.Damaged(p.PathJoin(p.dir, "marker.*"), "is missing")
	}
	var got prefixSum
	if err := copyPrefix(&got, scrub.Uncached{FS: p.FS}, names.ManifestFilename, want.bytes); err != nil {
		return err
	}
	if got != want {
		return datadir.Damaged(names.ManifestFilename, "differs from what was written")
	}
	return nil
}

// Size implements scrub.Source. The files are a single unit.
func (p *pebbleFiles) Size() (end, bytes uint64, err error) { return 1, 0, nil }

// Verify implements scrub.Source.
func (p *pebbleFiles) Verify(s scrub.Span, _ uint64) (scrub.Result, error) {
	result := scrub.Result{Next: s.To}
	repaired, err := p.repairOptions()
	if err == nil && repaired {
		result.Rewritten = append(result.Rewritten, p.optionsName)
	}
	if err == nil && p.verifyManifest() != nil {
		err = p.verifyManifest() // Pebble may just have moved a marker
	}
	if datadir.IsDamage(err) || err != nil && repaired {
		result.Damage = datadir.DamageText(err)
		return result, nil
	}
	return result, err
}
