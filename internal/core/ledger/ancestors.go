package ledger

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"raftbank/internal/support/codec"
)

// A restored bank continues the histories of the bank that was backed up, and that bank may have
// written more rows after the backup. From some row on, the same position therefore names different
// rows in the two banks. Every shard records that row for all shards
// (docs/internals/protocol/backups.md, "Positions after a restore"). The record is in the history,
// so it reaches new servers, children and later backups like any other row.

// Ancestor is a bank from which this one was restored, directly or through other banks.
type Ancestor struct {
	Bank [16]byte
	// Rows has one element for each shard that existed at the restore, in the order of their ids:
	// the number of rows at the start of its history that both banks share.
	Rows []uint64
}

// ancestry is the recorded ancestors. Only a restore adds to it.
type ancestry struct {
	banks []Ancestor // oldest first
	rows  []uint64   // positions of the RowAncestor rows, ascending; a checkpoint has only these
}

// Ancestors returns the banks from which this one descends, oldest first. The caller must not change
// the result.
func (s *State) Ancestors() []Ancestor { return s.ancestry.banks }

// RestoreAncestor records the bank from which a shard was restored. It must be called after SetMarks,
// and reports false if that bank is recorded already.
func (s *State) RestoreAncestor(a Ancestor) bool {
	for i, rows := range a.Rows {
		s.item++
		if !s.writeAncestor(Transfer{ID: a.Bank, UserData: rows, Code: uint16(i)}.Record()) {
			return false
		}
	}
	return true
}

// writeAncestor writes a RowAncestor, if note accepts its record.
func (s *State) writeAncestor(r Record) bool {
	if !s.ancestry.note(&r, s.history.Len()) {
		return false
	}
	s.write(s.newRow(RowAncestor, Committed, s.audit.epoch), Operation{r}, nil)
	return true
}

// note adds the record of a row, if it begins a new ancestor or continues the newest one.
func (t *ancestry) note(r *Record, position uint64) bool {
	content := TransferOf(r)
	i := slices.IndexFunc(t.banks, func(a Ancestor) bool { return a.Bank == content.ID })
	switch {
	case i < 0 && content.Code == 0:
		t.banks = append(t.banks, Ancestor{Bank: content.ID, Rows: []uint64{content.UserData}})
	case i >= 0 && i == len(t.banks)-1 && int(content.Code) == len(t.banks[i].Rows):
		t.banks[i].Rows = append(t.banks[i].Rows, content.UserData)
	default:
		return false
	}
	t.rows = append(t.rows, position)
	return true
}

func (t *ancestry) appendTo(b []byte) []byte {
	return appendPositions(b, t.rows)
}

// decodeAncestry reads the ancestors from the rows that a checkpoint points to.
func (s *State) decodeAncestry(r *codec.Reader) {
	for range r.Count(8) {
		position, row := r.Uint64(), Row{}
		if r.Err() == nil && s.genesis != nil && position < s.history.Len() {
			s.history.Read(position, &row)
		}
		if row.Kind != RowAncestor || !s.ancestry.note(&row.Record, position) {
			r.Invalid("row %d does not record an ancestor of the bank", position)
			return
		}
	}
}

// A statement's cursor has a row's position and the account's sums at that row. In another bank,
// that position may hold another payment of the same account, and every balance on the page would
// be wrong. A restored bank therefore prefixes its cursors with a tag that identifies the bank.

// tagEnd follows the tag. No cursor contains it.
const tagEnd = "~"

func cursorTag(bank [16]byte) string { return hex.EncodeToString(bank[:4]) }

// TagCursor returns the text of a Cursor or a PeriodCursor as this bank gives it out.
func (s *State) TagCursor(text string) string {
	if len(s.ancestry.banks) == 0 {
		return text
	}
	return cursorTag(s.genesis.Bank) + tagEnd + text
}

// UntagCursor is the inverse of TagCursor. It also accepts a Cursor that an ancestor issued, if
// both banks share the row that it points to. Errors: ErrCursor.
func (s *State) UntagCursor(text string) (string, error) {
	tag, cursor, tagged := strings.Cut(text, tagEnd)
	switch {
	case text == "" || len(s.ancestry.banks) == 0:
		return text, nil
	case !tagged:
		tag, cursor = cursorTag(s.ancestry.banks[0].Bank), text
	case cursor != "" && tag == cursorTag(s.genesis.Bank):
		return cursor, nil
	}
	i := slices.IndexFunc(s.ancestry.banks, func(a Ancestor) bool { return cursorTag(a.Bank) == tag })
	if c, err := ParseCursor(cursor); err == nil && i >= 0 && s.sharesRows(&s.ancestry.banks[i], c.Row) {
		return cursor, nil
	}
	return "", fmt.Errorf("%w: it is damaged, or from before this bank was restored. Read the statement again from its first page", ErrCursor)
}

// sharesRows reports whether an ancestor has the first n rows of this shard's history.
func (s *State) sharesRows(a *Ancestor, n uint64) bool {
	if n == 0 || n > s.history.Len() {
		return false
	}
	i := slices.Index(slices.Sorted(slices.Values(s.Table().Shards())), s.ShardAt(n-1))
	return i < len(a.Rows) && n <= a.Rows[i]
}
