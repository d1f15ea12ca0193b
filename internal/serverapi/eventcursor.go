package serverapi

import (
	"slices"
	"strconv"
	"strings"
)

// EventCursor is a reader's place in one shard's history.
//
// A shard that loses the end of its log writes other rows at the same positions, but only in later
// Raft terms. The reader's rows are therefore still the shard's if the row before Row exists, and is
// not from a term after Term (docs/internals/protocol/last-block.md, "Readers of events").
type EventCursor struct {
	Row  uint64 // the next row to read
	Term uint64 // of the row before it; 0 if that is not known
}

// termBase keeps the text short, because terms are large numbers.
const termBase = 36

// ParseEventCursor reads what AppendTo has written.
func ParseEventCursor(text string) (c EventCursor, ok bool) {
	row, term, hasTerm := strings.Cut(text, "-")
	c.Row, ok = parseUint(row, 10)
	if ok && hasTerm {
		c.Term, ok = parseUint(term, termBase)
	}
	return c, ok
}

func parseUint(text string, base int) (n uint64, ok bool) {
	n, err := strconv.ParseUint(text, base, 64)
	return n, err == nil
}

// AppendTo appends ROW or ROW-TERM.
func (c EventCursor) AppendTo(b []byte) []byte {
	b = strconv.AppendUint(b, c.Row, 10)
	if c.Term == 0 {
		return b
	}
	return strconv.AppendUint(append(b, '-'), c.Term, termBase)
}

// String returns the text of AppendTo.
func (c EventCursor) String() string { return string(c.AppendTo(nil)) }

// TermStart says that the rows from Row on were written in Term.
type TermStart struct {
	Row  uint64 `json:"row"`
	Term uint64 `json:"term"`
}

// CursorAt returns the cursor that continues at one of the page's rows, or at Next.
func (p *Events) CursorAt(row uint64) EventCursor {
	for _, start := range slices.Backward(p.Terms) {
		if start.Row < row {
			return EventCursor{Row: row, Term: start.Term}
		}
	}
	return EventCursor{Row: row}
}
