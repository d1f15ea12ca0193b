package backup

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"sort"
	"strings"

	"github.com/klauspost/compress/zstd"
)

// rowSize equals ledger.RowSize.
const rowSize = 128

// fileRows bounds the rows in a file, to 512 MiB before compression.
const fileRows = 4 << 20

const (
	rowsMagic   = "RBANKROW"
	rowsVersion = 1
	headerSize  = len(rowsMagic) + 4 + 16 + 4 + 8
	rowsSuffix  = ".rows"
	rowsPattern = "C%d-%012d-%012d" + rowsSuffix
)

// header returns the bytes that precede the rows in a file.
func header(bank string, shard int, first uint64) ([]byte, error) {
	id, err := hex.DecodeString(bank)
	if err != nil || len(id) != 16 {
		return nil, fmt.Errorf("invalid bank id %q", bank)
	}
	b := binary.LittleEndian.AppendUint32([]byte(rowsMagic), rowsVersion)
	b = binary.LittleEndian.AppendUint32(append(b, id...), uint32(shard))
	return binary.LittleEndian.AppendUint64(b, first), nil
}

// A span is a file with the rows [first, end).
type span struct {
	name       string
	first, end uint64
}

// Rows is a listing of a store's files of rows. It is safe for concurrent use.
type Rows struct {
	store Store
	// spans has each cluster's files in order. A file that another one covers is left out, so both
	// the first rows and the ends ascend.
	spans map[int][]span
	files []File // all of them
}

// ListRows lists the files of rows in a store.
func ListRows(ctx context.Context, store Store) (*Rows, error) {
	names, err := store.List(ctx)
	return newRows(store, names), err
}

func newRows(store Store, names []string) *Rows {
	r := &Rows{store: store, spans: map[int][]span{}}
	for _, name := range names {
		s, shard := span{name: name}, 0
		if n, _ := fmt.Sscanf(name, rowsPattern, &shard, &s.first, &s.end); n == 3 && s.first < s.end && strings.HasSuffix(name, rowsSuffix) {
			r.spans[shard] = append(r.spans[shard], s)
			r.files = append(r.files, File{name, Range{shard, s.first, s.end}})
		}
	}
	for shard, all := range r.spans {
		slices.SortFunc(all, func(a, b span) int { return cmp.Or(cmp.Compare(a.first, b.first), cmp.Compare(b.end, a.end)) })
		var needed []span
		for _, s := range all {
			if len(needed) == 0 || s.end > needed[len(needed)-1].end {
				needed = append(needed, s)
			}
		}
		r.spans[shard] = needed
	}
	return r
}

// at returns the file that has a row and reaches furthest, or false if none has it.
func (r *Rows) at(shard int, row uint64) (span, bool) {
	all := r.spans[shard]
	after := sort.Search(len(all), func(i int) bool { return all[i].first > row })
	if after == 0 || all[after-1].end <= row {
		return span{}, false
	}
	return all[after-1], true
}

// Have returns the first row of a cluster that the store lacks. Inherited rows count as present.
func (r *Rows) Have(cluster *Shard) uint64 {
	rows := cluster.Inherited
	for s, ok := r.at(cluster.Shard, rows); ok; s, ok = r.at(cluster.Shard, rows) {
		rows = s.end
	}
	return rows
}

// A Range is the rows [From, To) of a cluster.
type Range struct {
	Shard    int
	From, To uint64
}

// Read passes the wanted rows to a callback in successive batches, including rows that the cluster
// has inherited in a split. The callback may modify the bytes, but must not retain them.
//
// Errors: a row is missing; a file is damaged, belongs to another bank or has a newer format; any
// error of the callback.
func (r *Rows) Read(ctx context.Context, p *Point, want Range, each func(raw []byte) error) error {
	if s := p.Shard(want.Shard); want.From < s.Inherited {
		if err := r.Read(ctx, p, Range{s.Parent, want.From, min(want.To, s.Inherited)}, each); err != nil {
			return err
		}
		want.From = s.Inherited
	}
	var merged *Rows // a newer listing, which has a replacement for the next file
	for f, open := range fetch(ctx, r.store, r.covering(want)) {
		content, err := open()
		if errors.Is(err, fs.ErrNotExist) { // a prune may have merged it since the listing
			now, err := ListRows(ctx, r.store)
			if err != nil {
				return err
			}
			if other, ok := now.at(want.Shard, want.From); ok && other.name != f.Name {
				merged = now
				break
			}
		}
		if err != nil {
			return err
		}
		err = f.span(r.store).read(content, p.Bank, want, each)
		_ = content.Close() // it was only read
		if err != nil {
			return err
		}
		want.From = f.To
	}
	if want.From >= want.To {
		return nil
	}
	if merged != nil {
		return merged.Read(ctx, p, want, each)
	}
	now, err := r.ListAgain(ctx) // the listing may have missed a merge
	if err != nil {
		return err
	}
	if _, ok := now.at(want.Shard, want.From); ok {
		return now.Read(ctx, p, want, each)
	}
	return fmt.Errorf("%s lacks row %d of C%d: a file C%[3]d-*.rows is missing. Restore the file from a copy, or take a new backup", r.store, want.From, want.Shard)
}

// covering returns the files that have the wanted rows, up to the first row that none has.
func (r *Rows) covering(want Range) (files []File) {
	for want.From < want.To {
		s, ok := r.at(want.Shard, want.From)
		if !ok {
			break
		}
		files = append(files, File{s.name, Range{want.Shard, s.first, s.end}})
		want.From = s.end
	}
	return files
}

// readRows is how many rows are read at a time.
const readRows = 8192

// read passes on the wanted rows that the file has, and checks the whole file.
func (s *span) read(f io.Reader, bank string, wanted Range, each func(raw []byte) error) error {
	shard := wanted.Shard
	from := wanted.From
	to := wanted.To
	damaged := func(err error) error {
		return fmt.Errorf("%s is damaged: %w. Replace it with an intact copy, or move it out of the directory and take a new backup", s.name, err)
	}
	z, err := zstd.NewReader(bufio.NewReaderSize(f, int(min(s.end-s.first, readRows))*rowSize), zstd.WithDecoderConcurrency(1))
	if err != nil {
		return damaged(err)
	}
	defer z.Close()
	head := make([]byte, headerSize)
	if _, err := io.ReadFull(z, head); err != nil {
		return damaged(err)
	}
	want, err := header(bank, shard, s.first)
	if err != nil {
		return err
	}
	if version := binary.LittleEndian.Uint32(head[len(rowsMagic):]); string(head[:len(rowsMagic)]) == rowsMagic && version > rowsVersion {
		return fmt.Errorf("%s has format %d, but this raftbank reads formats up to %d: use the newer raftbank that wrote it", s.name, version, rowsVersion)
	}
	if string(head) != string(want) {
		return fmt.Errorf("%s belongs to another bank or was renamed. Move it out of the directory", s.name)
	}
	buf := make([]byte, min(s.end-s.first, readRows)*rowSize)
	for row := s.first; row < s.end; {
		n := min(readRows, s.end-row)
		raw := buf[:n*rowSize]
		if _, err := io.ReadFull(z, raw); err != nil {
			return damaged(err)
		}
		skip, take := min(n, from-min(from, row)), min(n, to-min(to, row))
		row += n
		if skip < take {
			if err := each(raw[skip*rowSize : take*rowSize]); err != nil {
				return err
			}
		}
	}
	if n, err := z.Read(buf[:1]); n != 0 || !errors.Is(err, io.EOF) { // the checksum comes last
		return damaged(errors.Join(errors.New("it contains more rows than its name indicates"), err))
	}
	return nil
}
