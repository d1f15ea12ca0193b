package sumstore

import (
	"container/list"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const (
	// patternBytes limits the files of all readers' patterns together.
	patternBytes = 256 << 20
	// pageBytes is the unit in which a file takes space. Counting in it also limits the number of
	// files, and so the budget's own memory.
	pageBytes = 4096
)

// budget keeps the files of readers' patterns within a limit. A series is the files of one list of
// patterns, and a report reads it from end to end. If the least recently used file were evicted, a
// series that does not fit would therefore miss on every file. Instead, a series takes space only
// from other series, starting with the least recently used one, and otherwise stops growing.
type budget struct {
	fs         vfs.FS
	path       string
	limitBytes int64

	usedBytes int64
	fileBytes map[string]int64         // by file name; nil until the directory has been listed
	byUse     list.List                // of *seriesFiles, least recently used first
	series    map[string]*list.Element // the elements of byUse, by name
}

type seriesFiles struct {
	name  string
	files []string // never empty
}

// load counts the files of earlier processes, unless it has done so already.
func (b *budget) load() error {
	if b.fileBytes != nil {
		return nil
	}
	names, err := b.fs.List(b.path)
	if err != nil {
		return err
	}
	slices.Sort(names)
	b.fileBytes = map[string]int64{}
	b.series = map[string]*list.Element{}
	for _, name := range names {
		series, _, _ := strings.Cut(name, "-")
		if series == defaultSeries {
			continue
		}
		if info, err := b.fs.Stat(b.fs.PathJoin(b.path, name)); err == nil && !info.IsDir() {
			b.count(series, name, info.Size())
		}
	}
	return nil
}

// touch makes a series the last one to be evicted.
func (b *budget) touch(series string) {
	if b.load() == nil && b.series[series] != nil {
		b.byUse.MoveToBack(b.series[series])
	}
}

// reserve makes space for a new or replaced file, and reports whether the file may be written.
func (b *budget) reserve(series, name string, sizeBytes int64) (fits bool, err error) {
	if err := b.load(); err != nil {
		return false, err
	}
	b.touch(series)
	for b.usedBytes-b.fileBytes[name]+spaceFor(sizeBytes) > b.limitBytes {
		victim := b.byUse.Front()
		if victim == b.series[series] {
			return false, nil
		}
		if err := b.evictFile(victim.Value.(*seriesFiles)); err != nil {
			return false, err
		}
	}
	b.count(series, name, sizeBytes)
	return true, nil
}

func (b *budget) count(series, name string, sizeBytes int64) {
	if b.series[series] == nil {
		b.series[series] = b.byUse.PushBack(&seriesFiles{name: series})
	}
	before, known := b.fileBytes[name]
	if !known {
		s := b.series[series].Value.(*seriesFiles)
		s.files = append(s.files, name)
	}
	b.fileBytes[name] = spaceFor(sizeBytes)
	b.usedBytes += b.fileBytes[name] - before
}

// evictFile removes one file of a series.
func (b *budget) evictFile(s *seriesFiles) error {
	name := s.files[0]
	err := b.fs.Remove(b.fs.PathJoin(b.path, name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	b.usedBytes -= b.fileBytes[name]
	delete(b.fileBytes, name)
	s.files = slices.Delete(s.files, 0, 1)
	if len(s.files) == 0 {
		b.byUse.Remove(b.series[s.name])
		delete(b.series, s.name)
	}
	return nil
}

// spaceFor returns the space that a file takes. An empty file, as a crash leaves it, counts too.
func spaceFor(sizeBytes int64) int64 { return (sizeBytes/pageBytes + 1) * pageBytes }
