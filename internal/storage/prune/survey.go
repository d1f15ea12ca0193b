package prune

import (
	"context"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/backup"
)

const (
	// smallRows is the size up to which neighboring files are always merged: 1 MiB of rows.
	smallRows = 8 << 10
	// mergedRows bounds a merged file, and so what one erasure rewrites: 128 MiB of rows.
	mergedRows = 1 << 20
)

// bitset is a set of small numbers.
type bitset []uint64

func (b *bitset) add(n uint64) {
	for uint64(len(*b)) <= n/64 {
		*b = append(*b, 0)
	}
	(*b)[n/64] |= 1 << (n % 64)
}

func (b bitset) remove(n uint64) {
	if b.has(n) {
		b[n/64] &^= 1 << (n % 64)
	}
}

func (b bitset) has(n uint64) bool { return n/64 < uint64(len(b)) && b[n/64]>>(n%64)&1 == 1 }

// survey is what the files of the newest backup contain.
type survey struct {
	newest *backup.Point
	files  []backup.File     // in the order of backup.Rows.Files
	text   map[string]bitset // by file: the rows with text that an erasure changes, counted from its first row
	erased map[int]bitset    // by the cluster that wrote them: the rows that an erasure names

	metadata metadataSurvey
}

// newSurvey reads every file that has rows of the newest backup, the last of those that are kept.
func newSurvey(ctx context.Context, store backup.Store, rows *backup.Rows, kept []backup.Point, progress func(done, of uint64)) (*survey, error) {
	newest := &kept[len(kept)-1]
	s := &survey{newest: newest, text: map[string]bitset{}, erased: map[int]bitset{}, metadata: newMetadataSurvey(kept)}
	s.files = slices.DeleteFunc(rows.Files(), func(f backup.File) bool {
		cluster := newest.Shard(f.Shard)
		return cluster == nil || f.From >= cluster.Rows
	})
	var done, of uint64
	for _, f := range s.files {
		of += f.To - f.From
	}
	for f, rows := range backup.ReadFiles(ctx, store, newest.Bank, s.files) {
		if err := s.read(ctx, f, rows); err != nil {
			return nil, err
		}
		done += f.To - f.From
		progress(done, of)
	}
	return s, s.keepUnchangedMetadata(ctx, store)
}

func (s *survey) read(ctx context.Context, f backup.File, rows backup.RowReader) error {
	var text bitset
	position, end := f.From, s.newest.Shard(f.Shard).Rows
	err := rows(func(raw []byte) error {
		for row := range slices.Chunk(raw, ledger.RowSize) {
			for _, erased := range ledger.ErasedBy(row) {
				// Ignore an erasure that follows the newest backup. If it erases an account's old
				// metadata, that backup would lose the old text without having the new one.
				if erased < position && position < end {
					s.markErased(f.Shard, erased)
				}
			}
			if position < end {
				s.noteMetadata(f, position, row)
			}
			if blank(row) {
				text.add(position - f.From)
			}
			position++
		}
		return ctx.Err()
	})
	s.text[f.Name] = text
	return err
}

// blank removes a row's erasable text, and reports whether it had any.
func blank(row []byte) bool { return ledger.Erasable(row) && ledger.EraseRow(row) }

// author returns the cluster that wrote a row: an ancestor, if the row is inherited.
func (s *survey) author(shard int, position uint64) int {
	cluster := s.newest.Shard(shard)
	for position < cluster.Inherited {
		cluster = s.newest.Shard(cluster.Parent)
	}
	return cluster.Shard
}

func (s *survey) id(shard int, position uint64) rowID {
	return rowID{s.author(shard, position), position}
}

// markErased records that a row's text was erased. A parent and its child share one stored copy of
// the rows before their split, so an erasure by either cluster blanks that copy.
func (s *survey) markErased(shard int, position uint64) {
	author := s.author(shard, position)
	erased := s.erased[author]
	erased.add(position)
	s.erased[author] = erased
}

func (s *survey) isErased(shard int, position uint64) bool {
	return s.erased[s.author(shard, position)].has(position)
}

// stale returns how many rows of a file still have text that is erased.
func (s *survey) stale(f backup.File) (rows uint64) {
	text := s.text[f.Name]
	for i := range uint64(len(text)) * 64 {
		if text.has(i) && s.isErased(f.Shard, f.From+i) {
			rows++
		}
	}
	return rows
}

// group is a run of files that will be merged into one.
type group struct {
	backup.Range
	files []backup.File
}

// groups divides files, in the order of backup.Rows.Files, into the groups to merge. The result is
// stable: grouping the merged files again merges nothing.
func groups(files []backup.File) (all []group) {
	var covering []group
	for _, f := range files {
		if n := len(covering); n > 0 && covering[n-1].Shard == f.Shard && f.To <= covering[n-1].To {
			covering[n-1].files = append(covering[n-1].files, f)
		} else {
			covering = append(covering, group{f.Range, []backup.File{f}})
		}
	}
	for _, g := range covering {
		for n := len(all); n > 0 && worthMerging(all[n-1].Range, g.Range); n-- {
			g.From, g.files = all[n-1].From, append(all[n-1].files, g.files...)
			all = all[:n-1]
		}
		all = append(all, g)
	}
	return all
}

// worthMerging reports whether a file should be merged with the next file. A large file is merged
// only with one that has at least half as many rows, so a row is rewritten only a few times however
// often prunes run.
func worthMerging(a, b backup.Range) bool {
	if a.Shard != b.Shard || a.To < b.From {
		return false
	}
	rows := b.To - a.From
	return rows <= smallRows || rows <= mergedRows && a.To-a.From <= 2*(b.To-b.From)
}
