package restore

import (
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/support/invariant"
)

// historyEdits is the ledger.History of a replay. It keeps only the differences between the old
// bank's history and the new bank's, and cannot be read.
type historyEdits struct {
	oldRows uint64 // length of the old history
	rows    uint64 // length of the new history so far

	// erased has one bit for each row, up to the last one whose text is erased. A backup keeps such
	// text until it is pruned.
	erased []uint64
	// replaced has the old rows that the replay may have changed, in order. It changes only the
	// refusals of lost transfers (ledger.Replay.SetLost).
	replaced []ledger.Row
	// added has the encoded rows that follow the old ones.
	added []byte
}

// Append implements ledger.History.
func (e *historyEdits) Append(r *ledger.Row) uint64 {
	switch {
	case e.rows >= e.oldRows:
		var raw [ledger.RowSize]byte
		r.Encode(raw[:])
		e.added = append(e.added, raw[:]...)
	case r.Reason == ledger.ReasonRestored:
		e.replaced = append(e.replaced, *r)
	}
	e.rows++
	return e.rows - 1
}

// EraseText implements ledger.History.
func (e *historyEdits) EraseText(positions []uint64) {
	for _, p := range positions {
		invariant.Check(p < e.rows, "an erasure follows its text") // the replay reports it as an error
		for p/64 >= uint64(len(e.erased)) {
			e.erased = append(e.erased, 0)
		}
		e.erased[p/64] |= 1 << (p % 64)
	}
}

// Len implements ledger.History.
func (e *historyEdits) Len() uint64 { return e.rows }

// Read implements ledger.History. A replay never calls it.
func (e *historyEdits) Read(position uint64, _ *ledger.Row) {
	invariant.Fail("row %d of a history that is not kept", position)
}

// Raw implements ledger.History. A replay never calls it.
func (e *historyEdits) Raw(b []byte, position uint64, _ int) []byte {
	e.Read(position, nil)
	return b
}

// apply turns old rows into new ones, in place. position is that of the first. It must be given each
// row once, in order.
func (e *historyEdits) apply(raw []byte, position uint64) error {
	for row := range slices.Chunk(raw, ledger.RowSize) {
		if len(e.replaced) > 0 && e.replaced[0].Position == position {
			e.replaced[0].Encode(row)
			e.replaced = e.replaced[1:]
		}
		if e.isErased(position) {
			if !ledger.Erasable(row) {
				return fmt.Errorf("row %d is erased, but has no erasable text", position)
			}
			ledger.EraseRow(row)
		}
		position++
	}
	return nil
}

func (e *historyEdits) isErased(p uint64) bool {
	return p/64 < uint64(len(e.erased)) && e.erased[p/64]&(1<<(p%64)) != 0
}
