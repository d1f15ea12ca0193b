package store

// Head returns the ledger's part of the last checkpoint without decoding it, or nil if there is no
// checkpoint. It is for readers of earlier formats, which do not call State.
func (s *Store) Head() []byte { return s.head }

// RawRows returns between 1 and n encoded rows of the history, starting at a position below
// Last().Rows. A failed read panics with a *datadir.ReadError.
func (s *Store) RawRows(position uint64, n int) []byte { return s.history.Raw(nil, position, n) }
