package store

import (
	"cmp"
	"slices"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// ReadWatch finds reads of the disk that hang. It times each read, not the work that makes it, so a
// disk that is only saturated shows no long ones. Any goroutine may call Begin and Watch, and only
// one the other methods. The zero value is ready to use.
type ReadWatch struct {
	current atomic.Pointer[Reads]
	first   Reads    // those before the first tick
	earlier []*Reads // oldest first; those of the last tick, and those that are still open
	now     uint64
}

// Reads counts the open reads that began in one tick.
type Reads struct {
	open atomic.Int64
	tick uint64
}

// Begin notes the start of a read. The caller calls End on the result when the read returns. A nil
// ReadWatch watches nothing.
func (w *ReadWatch) Begin() *Reads {
	if w == nil {
		return nil
	}
	r := cmp.Or(w.current.Load(), &w.first)
	r.open.Add(1)
	return r
}

// End notes that a read has returned.
func (r *Reads) End() {
	if r != nil {
		r.open.Add(-1)
	}
}

// Tick advances the time.
func (w *ReadWatch) Tick() {
	// The last tick's counter stays even if it is 0, because Begin may be about to raise it.
	w.earlier = slices.DeleteFunc(w.earlier, func(r *Reads) bool { return r.open.Load() == 0 })
	w.now++
	last := w.current.Swap(&Reads{tick: w.now})
	w.earlier = append(w.earlier, cmp.Or(last, &w.first))
}

// LongestTicks returns for how many ticks the oldest open read has lasted, or 0 if there is none.
func (w *ReadWatch) LongestTicks() uint64 {
	for _, r := range w.earlier {
		if r.open.Load() > 0 {
			return w.now - r.tick
		}
	}
	return 0
}

// Watch returns a file system that reports the reads of the files that it opens with Open.
func (w *ReadWatch) Watch(fs vfs.FS) vfs.FS { return watchedFS{fs, w} }

type watchedFS struct {
	vfs.FS
	reads *ReadWatch
}

// Open implements vfs.FS.
func (w watchedFS) Open(name string, options ...vfs.OpenOption) (vfs.File, error) {
	f, err := w.FS.Open(name, options...)
	if err != nil {
		return nil, err
	}
	return watchedFile{f, w.reads}, nil
}

// Unwrap implements vfs.FS.
func (w watchedFS) Unwrap() vfs.FS { return w.FS }

type watchedFile struct {
	vfs.File
	reads *ReadWatch
}

// Read implements io.Reader.
func (f watchedFile) Read(b []byte) (int, error) {
	defer f.reads.Begin().End()
	return f.File.Read(b)
}

// ReadAt implements io.ReaderAt.
func (f watchedFile) ReadAt(b []byte, offset int64) (int, error) {
	defer f.reads.Begin().End()
	return f.File.ReadAt(b, offset)
}

// Reads returns the watch over the reads of the history and the id index. Store.Tick advances it.
func (s *Store) Reads() *ReadWatch { return &s.reads }
