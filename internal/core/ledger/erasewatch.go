package ledger

// erasures is what a State keeps in memory about erased text. It is not replicated.
type erasures struct {
	rows  []uint64      // to blank at the end of the current entry
	watch *ErasureWatch // of the next erasure; nil until it is asked for
	last  uint64        // see LastErasure
}

// LastErasure returns the index of the last entry that has erased text or asked to, or 0 if this
// State has applied none since it was created or restored. An erasure counts even if it finds no
// text, because the log also has the text of requests that wrote no row.
func (s *State) LastErasure() uint64 { return s.erased.last }

// ErasureWatch reports the erasures that a State has applied since WatchErasures was called. An
// Archive may still have all or part of the erased text. A watch belongs to the State's goroutine.
//
// A watch is a node of a linked list. The State points only to the last node, so an abandoned watch
// is garbage collected and need not be closed.
type ErasureWatch struct {
	erasure Record        // of the RowErase
	next    *ErasureWatch // nil at the end, which has no erasure yet
}

// WatchErasures returns a watch that begins now.
func (s *State) WatchErasures() *ErasureWatch {
	if s.erased.watch == nil {
		s.erased.watch = new(ErasureWatch)
	}
	return s.erased.watch
}

// announce reports an erasure to all watches.
func (e *erasures) announce(r Record) {
	if e.watch == nil {
		return
	}
	*e.watch = ErasureWatch{erasure: r, next: new(ErasureWatch)}
	e.watch = e.watch.next
}

// Erased returns the operations whose text has been erased since the watch began. An erasure of an
// account's metadata has no id, and is left out.
func (w *ErasureWatch) Erased() map[TransferID]bool {
	ids := map[TransferID]bool{}
	for ; w.next != nil; w = w.next {
		if id := w.erasure.ID(); !id.IsZero() {
			ids[id] = true
		}
	}
	return ids
}

// Rows yields the positions of the rows that have been erased since the watch began, including
// those of metadata.
func (w *ErasureWatch) Rows(yield func(position uint64) bool) {
	for ; w.next != nil; w = w.next {
		for _, position := range erasedBy(&w.erasure) {
			if !yield(position) {
				return
			}
		}
	}
}
