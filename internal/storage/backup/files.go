package backup

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"iter"
	"slices"
)

// File is one file of rows.
type File struct {
	Name string
	Range
}

// FileOf returns the file that has exactly the rows of a range.
func FileOf(r Range) File { return File{fmt.Sprintf(rowsPattern, r.Shard, r.From, r.To), r} }

// Files returns all listed files, ordered by cluster and first row. A file comes before those that
// it covers.
func (r *Rows) Files() []File {
	return slices.SortedFunc(slices.Values(r.files), func(a, b File) int {
		return cmp.Or(cmp.Compare(a.Shard, b.Shard), cmp.Compare(a.From, b.From), cmp.Compare(b.To, a.To), cmp.Compare(a.Name, b.Name))
	})
}

// RowReader passes all rows of one file to a callback, as Rows.Read does.
type RowReader func(each func(raw []byte) error) error

// ReadFiles yields files in order, each with a reader that can be called once, before the next file
// is yielded.
func ReadFiles(ctx context.Context, store Store, bank string, files []File) iter.Seq2[File, RowReader] {
	return func(yield func(File, RowReader) bool) {
		for f, open := range fetch(ctx, store, files) {
			read := func(each func(raw []byte) error) error { return f.read(store, open, bank, each) }
			if !yield(f, read) {
				return
			}
		}
	}
}

// Read passes all rows of the file to a callback, as Rows.Read does.
func (f File) Read(ctx context.Context, store Store, bank string, each func(raw []byte) error) error {
	return f.read(store, func() (io.ReadCloser, error) { return store.Open(ctx, f.Name) }, bank, each)
}

func (f File) read(store Store, open opener, bank string, each func(raw []byte) error) error {
	content, err := open()
	if err != nil {
		return err
	}
	defer func() { _ = content.Close() }() // it was only read
	return f.span(store).read(content, bank, f.Range, each)
}

// span returns the file's rows, under the name that messages use.
func (f File) span(store Store) *span { return &span{storedPath(store, f.Name), f.From, f.To} }

// FileName returns the name of the point's file.
func (p *Point) FileName() string { return p.Name() + pointSuffix }

// FileStart returns the first row of the file that contains the given row of a cluster. If no file
// contains it, FileStart returns row.
func (r *Rows) FileStart(p *Point, shard int, row uint64) uint64 {
	if s := p.Shard(shard); row < s.Inherited {
		return r.FileStart(p, s.Parent, row)
	}
	if s, ok := r.at(shard, row); ok {
		return s.first
	}
	return row
}
