package accounts

import "raftbank/internal/support/invariant"

// Walk visits every account once, as it was when the walk began. It works in steps while the table
// keeps changing: an account that is about to change is visited first. After Keep, it continues on
// the old accounts.
type Walk struct {
	table     *Table
	chunks    []chunk
	visit     func(*Account)
	next, end int      // Step has yet to reach the slots in [next, end)
	early     []uint64 // one bit per slot, set if an edit has caused its visit
}

// BeginWalk begins a walk. The previous one must be complete. visit must not use the table.
func (t *Table) BeginWalk(visit func(*Account)) *Walk {
	invariant.Check(t.walk == nil, "one walk at a time")
	t.walk = &Walk{table: t, chunks: t.chunks, visit: visit, end: t.count, early: make([]uint64, t.count/64+1)}
	return t.walk
}

// Step passes up to n more slots and reports whether the walk is complete.
func (w *Walk) Step(n int) bool {
	to := w.next + min(n, w.end-w.next)
	for slot := w.next; slot < to; slot++ {
		w.visitOnce(uint(slot))
	}
	w.next = to
	if to == w.end && w.table.walk == w {
		w.table.walk = nil
	}
	return to == w.end
}

// beforeEdit must be called before a slot changes.
func (w *Walk) beforeEdit(slot int) {
	if slot >= w.next && slot < w.end {
		w.visitOnce(uint(slot))
		w.early[slot/64] |= 1 << (slot % 64)
	}
}

func (w *Walk) visitOnce(slot uint) {
	if w.early[slot/64]&(1<<(slot%64)) == 0 {
		w.visit(&w.chunks[slot/chunkSlots].slots[slot%chunkSlots].Account)
	}
}
