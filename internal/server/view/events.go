package view

import (
	"encoding/hex"
	"fmt"
	"strconv"

	"raftbank/internal/core/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// EventRows returns the rows that a question for events looks at: n from first on. ok is false if there is no such first row.
func EventRows(s *ledger.State, m *wire.QueryRequest) (first uint64, n int, ok bool) {
	count := s.RowCount()
	if m.Cursor == "" {
		return count, 0, true
	}
	first, err := strconv.ParseUint(m.Cursor, 10, 64)
	if err != nil || first > count {
		return 0, 0, false
	}
	return first, int(min(count-first, MaxRows)), true
}

// Events tells which transfers committed, oldest first. Every participant of a transfer has a row that says so. The first one tells
// it, so that nobody is told twice.
func (v *View) Events(m *wire.QueryRequest) (*api.Events, error) {
	first, n, ok := EventRows(v.State, m)
	if !ok {
		return nil, fmt.Errorf("row %q does not exist in the history", m.Cursor)
	}
	bank := v.State.Genesis().Bank
	e := &api.Events{Bank: hex.EncodeToString(bank[:]), Next: first + uint64(n), Entries: []api.Event{}}
	rows := v.State.Rows(first, n)
	for i := range rows {
		row := &rows[i]
		if row.Later || row.State != ledger.Committed || row.Kind != ledger.RowIntra && row.Kind != ledger.RowCommit {
			continue
		}
		op := v.State.OperationOf(row)
		if route, _ := v.State.Route(op); route.Shards()[0] != v.State.Shard() {
			continue
		}
		content := ledger.TransferOf(&row.Record)
		told := api.Event{Entry: entryOf(row), Capture: content.Kind == ledger.KindCapture, Hold: v.holdOf(&content)}
		told.Text = v.State.TextOf(row)
		if parts := op.Parts(); len(parts) > 1 {
			told.Parts = partsOf(parts)
		}
		e.Entries = append(e.Entries, told)
	}
	return e, nil
}
