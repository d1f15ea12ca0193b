package prune

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sort"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/backup"
)

// A change of one key erases an account's whole previous metadata, which older backups still use. A
// prune therefore leaves in its rows the pairs that the account has in the newest backup too. These
// are not erased data, and a later prune removes them once the account has lost them.

// A rowID names a row by the cluster that wrote it.
type rowID struct {
	author   int
	position uint64
}

func (id rowID) next() rowID { return rowID{id.author, id.position + 1} }

// metadataVersion says where the text of one version of an account's metadata begins.
type metadataVersion struct {
	version uint32
	first   rowID
}

// metadataSurvey is what a survey knows about the metadata of accounts.
type metadataSurvey struct {
	points   []backup.Point                    // those that the prune keeps, the oldest first
	current  map[shard.Account]metadataVersion // as of the newest backup
	replaced map[rowID]shard.Account           // the first rows of the erased texts that a point uses
	files    map[string]bool                   // those with any metadata
	// kept has the text that an erased row has after the prune. A row that is missing gets none.
	kept map[rowID][]byte
}

func newMetadataSurvey(points []backup.Point) metadataSurvey {
	return metadataSurvey{
		points: points, current: map[shard.Account]metadataVersion{}, replaced: map[rowID]shard.Account{},
		files: map[string]bool{}, kept: map[rowID][]byte{},
	}
}

// noteMetadata records what a row of the newest backup does to metadata.
func (s *survey) noteMetadata(f backup.File, position uint64, row []byte) {
	m := &s.metadata
	if ledger.MetadataIn(row) != nil {
		m.files[f.Name] = true
	}
	if a, version, ok := ledger.MetadataSetBy(row); ok && version > m.current[a].version {
		m.current[a] = metadataVersion{version, s.id(f.Shard, position).next()}
	}
	if a, first, ok := ledger.MetadataErasedBy(row); ok {
		text := s.id(f.Shard, first)
		if m.isUsed(text, s.id(f.Shard, position)) {
			m.replaced[text] = a
		}
	}
}

// isUsed reports whether a point that is kept has a text, but not its erasure.
func (m *metadataSurvey) isUsed(text, erasure rowID) bool {
	has := func(i int, id rowID) bool {
		cluster := m.points[i].Shard(id.author)
		return cluster != nil && id.position < cluster.Rows
	}
	oldest := sort.Search(len(m.points), func(i int) bool { return has(i, text) })
	return oldest < len(m.points) && !has(oldest, erasure)
}

// A metadataRow is one file's copy of a row of metadata.
type metadataRow struct {
	file backup.File
	id   rowID
	text []byte // padded with zeros
}

// keepUnchangedMetadata decides what remains of each replaced text. It must run after all files
// were read, and reads those with metadata again, so that only the texts it needs are in memory.
func (s *survey) keepUnchangedMetadata(ctx context.Context, store backup.Store) error {
	m := &s.metadata
	if len(m.replaced) == 0 {
		return nil
	}
	copies, err := s.readMetadata(ctx, store)
	if err != nil {
		return err
	}
	rows := map[rowID][]byte{}
	for _, c := range slices.Backward(copies) { // like readers, prefer a file to those that it covers
		rows[c.id] = c.text
	}
	for id, a := range m.replaced {
		current := m.current[a].first
		if s.erased[current.author].has(current.position) {
			continue
		}
		text := commonPairs(textAt(rows, id), textAt(rows, current))
		for ; len(text) > 0; id = id.next() {
			m.kept[id] = make([]byte, len(rows[id]))
			text = text[copy(m.kept[id], text):]
		}
	}
	for _, c := range copies {
		if bytes.Equal(c.text, m.kept[c.id]) {
			s.text[c.file.Name].remove(c.id.position - c.file.From)
		}
	}
	return nil
}

// readMetadata returns the rows of the replaced texts, and of their accounts' current ones.
func (s *survey) readMetadata(ctx context.Context, store backup.Store) (copies []metadataRow, err error) {
	m := &s.metadata
	wanted := map[rowID]bool{}
	for first, a := range m.replaced {
		wanted[first] = true
		wanted[m.current[a].first] = true
	}
	files := slices.DeleteFunc(slices.Clone(s.files), func(f backup.File) bool { return !m.files[f.Name] })
	for f, rows := range backup.ReadFiles(ctx, store, s.newest.Bank, files) {
		position := f.From
		err := rows(func(raw []byte) error {
			for row := range slices.Chunk(raw, ledger.RowSize) {
				id := s.id(f.Shard, position)
				if text := ledger.MetadataIn(row); text != nil && wanted[id] {
					copies = append(copies, metadataRow{f, id, slices.Clone(text)})
					wanted[id.next()] = true // a row of another kind separates two texts
				}
				position++
			}
			return ctx.Err()
		})
		if err != nil {
			return nil, err
		}
	}
	return copies, nil
}

// textAt returns the text that begins in a row.
func textAt(rows map[rowID][]byte, id rowID) (text []byte) {
	for ; rows[id] != nil; id = id.next() {
		text = append(text, rows[id]...)
	}
	return bytes.TrimRight(text, "\x00")
}

// commonPairs returns the metadata that two texts share, or nil if there is none. The result is
// never longer than old.
func commonPairs(old, current []byte) []byte {
	var was, is map[string]string
	if json.Unmarshal(old, &was) != nil || json.Unmarshal(current, &is) != nil {
		return nil
	}
	maps.DeleteFunc(was, func(key, value string) bool {
		now, ok := is[key]
		return !ok || now != value
	})
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false) // as clients write it
	_ = e.Encode(was)      // strings can always be encoded
	text := bytes.TrimSpace(b.Bytes())
	if len(was) == 0 || len(text) > len(old) {
		return nil
	}
	return text
}
