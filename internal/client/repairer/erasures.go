package repairer

import (
	"context"
	"math"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
)

// erasures is the set of rows whose text a server's history is known to erase. The erasing rows are
// committed, so the set stays valid if the server restarts.
type erasures struct {
	from, to uint64            // the rows that were scanned
	erased   map[uint64]uint64 // a bit for each position of erased text
}

func (e *erasures) add(positions []uint64) {
	if e.erased == nil {
		e.erased = map[uint64]uint64{}
	}
	for _, p := range positions {
		e.erased[p/64] |= 1 << (p % 64)
	}
}

func (e *erasures) has(position uint64) bool { return e.erased[position/64]>>(position%64)&1 == 1 }

// learn scans the server's rows after a damaged range for erasures. It skips the rows that it has
// scanned before.
func (e *erasures) learn(ctx context.Context, ask Ask, damaged serverapi.RowRange) (err error) {
	first := damaged.Last + 1
	if first < e.from {
		reached, err := e.scan(ctx, ask, damaged, serverapi.RowRange{First: first, Last: e.from - 1})
		if err != nil {
			return err
		}
		if reached < e.from { // the server has restarted from a checkpoint
			e.to = reached
		}
		e.from = first
	}
	if first > e.to {
		e.from, e.to = first, first
	}
	e.to, err = e.scan(ctx, ask, damaged, serverapi.RowRange{First: e.to, Last: math.MaxInt64})
	return err
}

// scan adds the erasures among rows, as far as the server has them, and returns where it has stopped.
func (e *erasures) scan(ctx context.Context, ask Ask, damaged, rows serverapi.RowRange) (uint64, error) {
	for {
		reply, err := ask(ctx, serverapi.RepairRequest{Before: damaged.Last + 1, Scan: &rows})
		if err != nil {
			return rows.First, err
		}
		e.add(reply.Erased)
		switch {
		case reply.Needed == nil || reply.Needed.Last < damaged.First:
			return rows.First, errNotNeeded
		case reply.Scanned > rows.Last || reply.Scanned >= reply.Rows:
			return reply.Scanned, nil
		case reply.Scanned == rows.First:
			return rows.First, refusef("row %d is damaged too, and may erase their text", rows.First)
		}
		rows.First = reply.Scanned
	}
}

// apply blanks the text of the backup's rows that have been erased. It returns the positions of
// rows that are already blank although no erasure of them is known.
func (e *erasures) apply(b *serverapi.BackupRows) (unexplained []uint64) {
	rows := slices.Collect(slices.Chunk(b.Rows, ledger.RowSize))
	var own erasures // erasures within b; kept apart from e, because the server may refuse b
	for i, row := range slices.Backward(rows) {
		own.add(ledger.ErasedBy(row))
		switch position := b.First + uint64(i); {
		case !ledger.Erasable(row):
		case e.has(position) || own.has(position):
			ledger.EraseRow(row)
		case !hasText(row):
			unexplained = append(unexplained, position)
		}
	}
	b.Applied = e.to
	slices.Reverse(unexplained)
	return unexplained
}
