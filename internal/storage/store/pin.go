package store

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/storage/datadir"
)

// pinned is a checkpoint that other replicas are fetching. view preserves its pages while newer
// checkpoints are written. Its rows need no snapshot, because the history is append-only apart from
// erasures.
type pinned struct {
	manifest wire.Manifest
	head     []byte
	view     View
}

// Pin keeps the newest checkpoint readable through Part until Unpin is called, and returns its
// manifest. If a checkpoint is already pinned, Pin returns that one. It returns false if there is
// no checkpoint yet.
//
// Errors: datadir.ErrDamaged, and I/O errors.
func (s *Store) Pin() (wire.Manifest, bool, error) {
	if s.pinned != nil {
		return s.pinned.manifest, true, nil
	}
	if s.last.Index == 0 {
		return wire.Manifest{}, false, nil
	}
	view, err := s.table.View()
	if err != nil {
		return wire.Manifest{}, false, err
	}
	v, ok, err := s.checkpoint(view)
	if err == nil && !ok {
		err = datadir.Damaged(s.path, "no longer contains its checkpoint")
	}
	if err != nil {
		return wire.Manifest{}, false, errors.Join(err, view.Close())
	}
	s.pinned = &pinned{head: v.head, view: view, manifest: wire.Manifest{
		Index: v.at.Index, Term: v.at.Term, Rows: v.at.Rows, Pages: uint32(ledger.SavedPages(v.head)),
		HeadBytes: uint64(len(v.head)), HeadSum: sha256.Sum256(v.head),
	}}
	return s.pinned.manifest, true, nil
}

// Part reads a part of the pinned checkpoint. The part has about max bytes, but at least one row or
// page. ok is false if there is no such part.
//
// Errors: *HistoryDamage, and I/O errors.
func (s *Store) Part(kind wire.PartKind, position uint64, max int) (data []byte, ok bool, err error) {
	p := s.pinned
	if p == nil {
		return nil, false, nil
	}
	m := &p.manifest
	switch {
	case kind == wire.PartRows && position < m.Rows:
		for len(data) == 0 || len(data)+ledger.RowSize <= max && position < m.Rows {
			was := len(data)
			n := 1
			if was > 0 || max > ledger.RowSize {
				n = int(min(uint64((max-was)/ledger.RowSize), m.Rows-position))
			}
			if err := tryReading(func() { data = s.history.Raw(data, position, n) }); err != nil {
				return nil, false, err
			}
			position += uint64((len(data) - was) / ledger.RowSize)
		}
		return data, true, nil
	case kind == wire.PartPages && position < uint64(m.Pages):
		for ; position < uint64(m.Pages) && (len(data) == 0 || len(data) < max); position++ {
			page, err := s.page(p.view, uint32(position))
			if err != nil {
				return nil, false, err
			}
			data = append(binary.AppendUvarint(data, uint64(len(page))), page...)
		}
		return data, true, nil
	case kind == wire.PartHead && position < m.HeadBytes:
		return p.head[position:min(m.HeadBytes, position+uint64(max))], true, nil
	}
	return nil, false, nil
}

// Unpin releases the pinned checkpoint, if there is one.
func (s *Store) Unpin() error {
	if s.pinned == nil {
		return nil
	}
	view := s.pinned.view
	s.pinned = nil
	return view.Close()
}
