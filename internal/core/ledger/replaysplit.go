package ledger

import (
	"fmt"
	"slices"

	"raftbank/internal/core/shard"
)

// split repeats a RowSplit. Rows do not name the child's servers, so those come from the caller's
// table. The rows that follow from the split are written at once, and compared when they are added.
func (p *Replay) split(r *Row) error {
	parent, child, _ := r.Split()
	split, known := shard.Split{Parent: parent, Child: child}, p.table.Splits()
	if i := len(p.state.Table().Splits()); i < len(known) {
		if split = known[i]; split.Parent != parent || split.Child != child {
			return fmt.Errorf("it splits %s from %s, but the table has %s", child, parent, split)
		}
	}
	if _, err := p.state.Table().Split(split); err != nil {
		return err
	}
	p.rows.collect = true
	p.state.logSplit(split)
	p.rows.collect = false
	return nil
}

// confirm checks rows against replayedRows.ahead: the rows that replaying a split or an adjustment
// has already produced.
func (h *replayedRows) confirm(rows []Row) error {
	if len(rows) > len(h.ahead) || !slices.Equal(rows, h.ahead[:len(rows)]) {
		return fmt.Errorf("row %d does not match the result of replaying the rows before it", rows[0].Position)
	}
	h.ahead = h.ahead[len(rows):]
	return nil
}

// catchUp applies the splits of the caller's table that the rows lack.
func (p *Replay) catchUp() {
	s := p.state
	if s.genesis == nil {
		return
	}
	p.rows.want, p.rows.collect = nil, true
	for s.Version() < p.table.Version() {
		s.logSplit(p.table.Splits()[s.Version()-shard.FirstVersion])
	}
	p.rows.ahead, p.rows.collect = nil, false
}
