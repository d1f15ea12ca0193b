package scrub

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"runtime"
	"slices"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/support/platform"
)

// Tables is the Source of an open Pebble database, whose units are the table files. It opens them
// itself, so that Pebble's cache cannot hide damage, and damage does not stop the database. A file
// that is gone before its turn was verified by the compaction that replaced it.
type Tables struct {
	DB  *pebble.DB
	FS  vfs.FS
	Dir string
}

// live returns the size of each file that the database uses now, by number.
func (t Tables) live() (map[uint64]uint64, error) {
	levels, err := t.DB.SSTables()
	if err != nil {
		return nil, fmt.Errorf("list the tables in %s: %w", t.Dir, err)
	}
	files := map[uint64]uint64{}
	for _, level := range levels {
		for i := range level {
			files[uint64(level[i].BackingSSTNum)] += level[i].Size
		}
	}
	return files, nil
}

// Size implements Source.
func (t Tables) Size() (end, bytes uint64, err error) {
	files, err := t.live()
	for number, size := range files {
		end = max(end, number+1)
		bytes += size
	}
	return end, bytes, err
}

// Verify implements Source. It reads one whole file.
func (t Tables) Verify(s Span, _ uint64) (Result, error) {
	files, err := t.live()
	if err != nil {
		return Result{}, err
	}
	maps.DeleteFunc(files, func(number, _ uint64) bool { return number < s.From || number >= s.To })
	if len(files) == 0 {
		return Result{Next: s.To}, nil
	}
	number := slices.Min(slices.Collect(maps.Keys(files)))
	result := Result{Next: number + 1, Bytes: files[number]}
	name := t.FS.PathJoin(t.Dir, fmt.Sprintf("%06d.sst", number))
	var errno syscall.Errno
	switch err := t.verifyFile(name); {
	case err == nil:
	case errors.Is(err, fs.ErrNotExist):
		files, err = t.live()
		if _, needed := files[number]; needed {
			result.Damage = name + " is missing"
		}
		return result, err
	case platform.IsUnreadable(err):
		result.Damage = name + " cannot be read from the disk"
	case errors.As(err, &errno):
		return Result{}, err
	default:
		result.Damage = name + " does not match its checksums"
	}
	return result, nil
}

func (t Tables) verifyFile(name string) error {
	f, err := t.FS.Open(name)
	if err != nil {
		return err
	}
	DropCache(f)
	readable, err := sstable.NewSimpleReadable(&yieldingFile{File: f})
	if err != nil {
		return errors.Join(err, f.Close())
	}
	// The reader passes over a filter whose policy it does not know.
	filter := bloom.FilterPolicy(10)
	r, err := sstable.NewReader(context.Background(), readable, sstable.ReaderOptions{
		Filters: map[string]sstable.FilterPolicy{filter.Name(): filter},
	})
	if err != nil {
		return errors.Join(err, f.Close())
	}
	return errors.Join(verifyBlocks(r), r.Close())
}

// verifyBlocks adds the blocks of older values, which Pebble's own validation leaves out.
func verifyBlocks(r *sstable.Reader) error {
	if err := r.ValidateBlockChecksums(); err != nil || !r.Attributes.Has(sstable.AttributeValueBlocks) {
		return err
	}
	layout, err := r.Layout()
	if err != nil {
		return err
	}
	for _, handle := range layout.ValueBlock {
		data, err := r.ReadValueBlockExternal(context.Background(), handle)
		if err != nil {
			return err
		}
		data.Release()
	}
	return nil
}

// yieldingFile lets the event loop run during the read of a large file on a single processor.
type yieldingFile struct {
	vfs.File
	reads int
}

// ReadAt implements vfs.File.
func (f *yieldingFile) ReadAt(b []byte, offset int64) (int, error) {
	f.reads++
	if f.reads%64 == 0 {
		runtime.Gosched()
	}
	return f.File.ReadAt(b, offset)
}
