package client

import (
	"fmt"
	"slices"
	"strings"

	"raftbank/internal/serverapi"
)

// position is a reader's place in the event feed: the next row of each cluster's history, in the
// order of the clusters' ids. A position from before a split lacks the child, which then starts at
// its first own row.
type position struct {
	bank string   // the bank's id, in hex; empty until a cluster has answered
	rows []string // each a serverapi.EventCursor, or empty for the current end of that cluster's history
}

// String returns the text that Client.position reads.
func (p *position) String() string { return p.bank + "." + strings.Join(p.rows, ".") }

// withRow returns the text of the position that differs from p in the row of one cluster.
func (p *position) withRow(cluster int, row serverapi.EventCursor) string {
	b := append(make([]byte, 0, 128), p.bank...) // on the stack
	for i, text := range p.rows {
		b = append(b, '.')
		if i == cluster {
			b = row.AppendTo(b)
		} else {
			b = append(b, text...)
		}
	}
	return string(b)
}

// reached reports whether the events of a cluster that a split created may be delivered. They may
// once the reader has received all events that the parent wrote before the split, which keeps the
// events of a moved account in order. parent is an index into p.rows, or -1 for a cluster without a
// parent, and first is the first row that the child wrote itself.
func (p *position) reached(parent int, first uint64) bool {
	if parent < 0 {
		return true
	}
	cursor, ok := serverapi.ParseEventCursor(p.rows[parent])
	return ok && cursor.Row >= first
}

// inherit converts p, a position in a bank from which this bank was restored, to a position in this
// bank. shared has, for each cluster, the number of rows that both banks have in common; it lacks
// the clusters that either bank added later. clamped reports whether p was beyond the common rows
// on any cluster. ok is false if a row is invalid.
func (p *position) inherit(bank string, shared []uint64, clusters int) (own position, clamped, ok bool) {
	own.bank = bank
	for i, text := range p.rows {
		cursor, valid := serverapi.ParseEventCursor(text)
		if !valid {
			return own, false, false
		}
		limit := uint64(0)
		if i < len(shared) {
			limit = shared[i]
		}
		clamped = clamped || cursor.Row > limit
		cursor.Row = min(cursor.Row, limit)
		if i < clusters {
			own.rows = append(own.rows, cursor.String())
		}
	}
	return own, clamped, true
}

// beforeLosses returns the text of the position that is before all rows which the clusters report as
// lost, or "" if they report none.
func (p *position) beforeLosses(pages []serverapi.Events) (text string) {
	resume := position{p.bank, slices.Clone(p.rows)}
	for i := range pages {
		if page := &pages[i]; page.Lost {
			resume.rows[i] = page.CursorAt(page.Next).String()
			text = resume.String()
		}
	}
	return text
}

// position reads a position. It has a row for every cluster, and more if it is from a newer table.
// Error: *Error, refused.
func (c *Client) position(text string) (p position, err error) {
	first := "0"
	switch text {
	case Now:
		first = ""
	case "":
	default:
		parts := strings.Split(text, ".")
		p.bank, p.rows = parts[0], parts[1:]
		if len(p.bank) != 2*len(ID{}) || len(p.rows) < c.founders() || slices.Contains(p.rows, "") {
			return p, badPosition(text)
		}
	}
	for len(p.rows) < len(c.topology.Clusters) {
		p.rows = append(p.rows, first)
	}
	return p, nil
}

func badPosition(text string) error {
	return &Error{Code: CodeRefused, Phase: "read", Message: fmt.Sprintf("invalid event position %.100q: use one that an earlier request returned", text)}
}
