package ledger

import (
	"encoding/binary"
	"fmt"
)

// A hold's amount at any point of the history is in the newest RowResize before that point, or in
// the row that placed the hold if it was never adjusted. The hold and its later rows point to that
// RowResize, and each RowResize points to the previous one, so no reader has to search.

// writeResize writes the state of a hold after an adjustment. It must directly follow the
// adjustment's rows.
func (s *State) writeResize(h *hold, kind Kind) {
	row := s.newRow(RowResize, Committed, s.audit.epoch)
	row.Prev, row.Resized = h.Row+1, h.Resized
	row.Available = h.Amount
	s.write(row, Operation{Transfer{
		ID: h.ID, Debit: h.Payer, Credit: h.Payee, Amount: h.Rest, UserData: uint64(h.End), Currency: h.Currency, Kind: kind,
	}.Record()}, nil)
	h.Resized = row.Position + 1
}

// lastResize reads the newest RowResize of a hold. ok is false if it was never adjusted.
func (s *State) lastResize(h *Hold) (row Row, ok bool) {
	if h.Resized != 0 {
		s.history.Read(h.Resized-1, &row)
	}
	return row, h.Resized != 0
}

// EmptiedByDecrease reports whether a decrease, and not a capture, took the last of a hold.
func (s *State) EmptiedByDecrease(h *Hold) bool {
	row, adjusted := s.lastResize(h)
	return adjusted && row.Record.amount().IsZero()
}

// AdjustmentOf returns the first row of the adjustment that led to a RowResize.
func (s *State) AdjustmentOf(resize *Row) *Row {
	var last Row
	s.history.Read(resize.Position-1, &last)
	return s.firstRow(&last)
}

// Adjustments returns the first rows of up to n accepted adjustments of a hold, newest first.
func (s *State) Adjustments(h *Hold, n int) (rows []*Row, more bool) {
	resize := Row{Resized: h.Resized}
	for resize.Resized != 0 && len(rows) < n {
		s.history.Read(resize.Resized-1, &resize)
		rows = append(rows, s.AdjustmentOf(&resize))
	}
	return rows, resize.Resized != 0
}

// adjust repeats a RowAdjust. Its RowResize is written at once, and compared when it is added.
func (p *Replay) adjust(op Operation) error {
	h, no := p.state.decideAdjustment(&op[0], noExpiry)
	if no.reason != ReasonNone || !op.AdjustsHold() {
		return fmt.Errorf("%s was accepted, but is not a valid adjustment: account %s, %s", op.ID(), no.account, no.reason)
	}
	p.rows.collect = true
	p.state.adjust(op, h)
	p.rows.collect = false
	return nil
}

// encodeHoldFields completes Encode for the rows of holds. These rows need neither the link to the
// payee's previous row nor a digest, which frees 12 bytes: enough for an amount up to MaxMoved. A
// RowResize does not need the link to the payer's previous row either.
func (r *Row) encodeHoldFields(b []byte) {
	le := binary.LittleEndian
	switch r.Kind {
	case RowHoldEnd, RowExtend:
		le.PutUint64(b[108:], r.Resized)
	case RowResize:
		le.PutUint64(b[100:], r.Resized)
		fallthrough
	case RowHold, RowAdjust:
		le.PutUint64(b[108:], r.Available.Lo)
		le.PutUint32(b[124:], uint32(r.Available.Hi))
	}
}

// decodeHoldFields completes Decode, which has read two of these fields as PrevOf.
func (r *Row) decodeHoldFields(b []byte) {
	switch r.Kind {
	case RowHoldEnd, RowExtend:
		r.Resized, r.PrevOf[1] = r.PrevOf[1], 0
	case RowResize:
		r.Resized, r.PrevOf[0] = r.PrevOf[0], 0
		fallthrough
	case RowHold, RowAdjust:
		r.Available = Amount{Lo: r.PrevOf[1], Hi: uint64(binary.LittleEndian.Uint32(b[124:]))}
		r.PrevOf[1] = 0
	}
}
