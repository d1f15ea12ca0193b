package ledger

import (
	"container/heap"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"sort"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
	"raftbank/internal/support/invariant"
)

// This file computes accounts as they were at a past time. It starts from their current sums and
// undoes the rows that are dated later, so the cost depends on what has happened since, not on the
// age of the bank.

// seekCost is the cost of reading a row that is at least nearRows away from the previous one. A
// nearer row costs 1. Budgets are in these units, so that they bound the reads from disk as well as
// the processor time.
const (
	seekCost = 8
	nearRows = 32
)

// readCost returns the cost of reading the row at position, if the previous read was at last.
func readCost(last, position uint64) int {
	if last-position < nearRows {
		return 1
	}
	return seekCost
}

// RowsUntil returns how many rows were written at or before a time. Later rows can still be dated
// that early: they are commits that were finished afterwards.
func (a *Archive) RowsUntil(atNs int64) uint64 {
	var r Row
	return uint64(sort.Search(int(a.Len()), func(i int) bool {
		a.Read(uint64(i), &r)
		return r.TimeNs > atNs
	}))
}

// link is a row in the chain of one account's rows.
type link struct {
	row    Row
	before uint64 // position plus 1 of the account's previous row
	// direct is set for a commit that is dated before its own vote, which happens when a restore
	// writes a lost side again. It counts as posted without a vote, and before skips the vote.
	direct bool
}

// readLink reads the row of an account whose position plus 1 is at. Errors: ErrCursor.
func (a *Archive) readLink(account shard.Account, at uint64, l *link) error {
	a.Pause()
	var ok bool
	if l.before, ok = a.rows.rowOf(account, at, &l.row); !ok {
		return fmt.Errorf("%w: row %d of %s does not belong to account %s", ErrCursor, at-1, a.Shard(), account)
	}
	r := &l.row
	l.direct = false
	if r.Kind == RowCommit && r.DateNs() < r.TimeNs && l.before == r.Prev && at-r.Prev <= 2*nearRows {
		var vote Row
		if before, ok := a.rows.rowOf(account, r.Prev, &vote); ok && vote.TimeNs > r.DateNs() {
			l.before, l.direct = before, true
		}
	}
	return nil
}

// undo takes a row out of the sums of an account. Errors: ErrStatement.
func (a *Archive) undo(c *Cursor, l *link) error {
	ok := true
	switch r := l.row; {
	case r.Kind == RowOpen:
	case r.Kind == RowGenesis && c.Account.OfBank():
		c.Sums.DebitsPosted, ok = c.Sums.DebitsPosted.Sub(r.Record.amount())
	case r.Kind == RowGenesis:
		c.Sums.CreditsPosted, ok = c.Sums.CreditsPosted.Sub(a.rows.openingSums(&r).CreditsPosted)
	case r.Kind == RowMoved:
		c.Sums, ok = a.rows.beforeMove(c, &r)
	default:
		_, e := a.rows.effectOn(c.Account, c.Currency, &r)
		if l.direct {
			r.Kind = RowIntra
		}
		c.Sums, ok = sumsBefore(c.Sums, &r, &e)
	}
	if !ok {
		return fmt.Errorf("%w: row %d of %s does not fit account %s", ErrStatement, l.row.Position, a.Shard(), c.Account)
	}
	return nil
}

// Rewind is the progress of computing some accounts as they were at a past time. For each account,
// it has the next row to undo, and the sums without the rows undone so far.
type Rewind []Cursor

// Rewind returns accounts as they are now. Those that the shard does not have are left out, and a
// company account has an entry for each currency.
func (s *State) Rewind(numbers []shard.Account) (w Rewind) {
	for _, a := range numbers {
		for slot := range s.accounts.FindAll(a) {
			now := s.accounts.At(slot)
			w = append(w, Cursor{Account: a, Currency: now.Currency, Row: now.LastRow, Sums: now.Sums})
		}
	}
	return w
}

// newestFirst is a heap of accounts, by the position of their next row.
type newestFirst []*rewinder

func (h newestFirst) Len() int           { return len(h) }
func (h newestFirst) Less(i, j int) bool { return h[i].Row > h[j].Row }
func (h newestFirst) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *newestFirst) Push(any)          { panic("unreachable: the heap has a fixed size") }
func (h *newestFirst) Pop() any          { panic("unreachable: the heap has a fixed size") }

// Rewind undoes the rows of w's accounts that are dated after atNs, until budget is used up. It
// visits the rows of all accounts together, newest first, so it reads each block at most once.
// rows is RowsUntil(atNs). cache may be nil. Errors: ErrCursor, ErrStatement.
func (a *Archive) Rewind(w Rewind, atNs int64, budget int, cache StretchCache) (rows uint64, done bool, err error) {
	rows = a.RowsUntil(atNs)
	next := make(newestFirst, len(w))
	for i := range w {
		next[i] = &rewinder{Cursor: &w[i], index: i, cache: cache, budget: budget}
		next[i].restart()
	}
	heap.Init(&next)
	var l link
	for last := uint64(0); len(next) > 0 && next[0].Row > rows; heap.Fix(&next, 0) {
		if budget <= 0 {
			for _, c := range next {
				c.cut()
			}
			return rows, false, nil
		}
		c := next[0]
		skipped, err := c.skip(atNs)
		if err != nil {
			return rows, false, err
		}
		if skipped {
			invariant.Sometimes("ledger: a past balance skips a cached stretch")
			budget--
			continue
		}
		cost := readCost(last, c.Row)
		budget, last = budget-cost, c.Row
		if err := a.readLink(c.Account, c.Row, &l); err != nil {
			return rows, false, err
		}
		c.Row = l.before
		if l.row.DateNs() <= atNs {
			invariant.Sometimes("ledger: a past balance includes a commit that was finished later")
			c.restart() // a stretch must have the effect of all its rows
			continue
		}
		if err := a.undo(c.Cursor, &l); err != nil {
			return rows, false, err
		}
		c.undone(&l.row, cost)
	}
	return rows, true, nil
}

// PastAccount is an account as it was at a past time.
type PastAccount struct {
	Named
	// SettingsKnown is as in StatementLine.
	SettingsKnown bool
}

// PastAccounts returns the accounts of a finished Rewind, with their names and their settings at
// that time. rows is the length that the history had then, as Archive.Rewind returns it. Accounts
// that did not exist yet are left out.
func (s *State) PastAccounts(w Rewind, rows uint64) (list []PastAccount) {
	for i := range w {
		c := &w[i]
		slot := s.accounts.Find(c.Account, c.Currency)
		if slot == accounts.NoSlot {
			continue
		}
		// A share of a company account has no opening: it exists once it is used.
		opened := !c.Account.OfBank() && s.accounts.Identity(slot).OpenedRow < rows
		if !opened && c.Sums.CreditsPosted.IsZero() && c.Sums.DebitsPosted.IsZero() {
			continue
		}
		p := PastAccount{Named: s.named(slot)}
		p.Sums = c.Sums
		if then, known := s.SettingsBefore(c.Account, rows); known {
			then.ApplyTo(&p.Account)
			p.Cap, p.SettingsKnown = then.Cap, true
		}
		list = append(list, p)
	}
	return list
}

// String encodes the accounts for ParseRewind, so that a later request can continue.
func (w Rewind) String() string {
	var b []byte
	for i := range w {
		b = w[i].appendTo(b)
	}
	return sealCursor(b)
}

// ParseRewind reads what Rewind.String wrote. Errors: ErrCursor.
func ParseRewind(text string) (w Rewind, err error) {
	r := openCursor(text)
	for r.Err() == nil && r.Len() > 0 {
		w = append(w, readCursor(r))
	}
	return w, cursorError(r, text)
}

func (c *Cursor) appendTo(b []byte) []byte {
	for _, n := range []uint64{uint64(c.Account), uint64(c.Currency), c.Row} {
		b = binary.AppendUvarint(b, n)
	}
	s := &c.Sums
	return appendAmounts(b, s.DebitsPosted, s.CreditsPosted, s.DebitsPending, s.CreditsPending, s.Held)
}

func readCursor(r *codec.Reader) Cursor {
	c := Cursor{Account: shard.Account(r.Uvarint()), Currency: shard.Currency(r.Uvarint()), Row: r.Uvarint()}
	s := &c.Sums
	readAmounts(r, &s.DebitsPosted, &s.CreditsPosted, &s.DebitsPending, &s.CreditsPending, &s.Held)
	return c
}

func appendAmounts(b []byte, amounts ...Amount) []byte {
	for _, v := range amounts {
		b = binary.AppendUvarint(binary.AppendUvarint(b, v.Lo), v.Hi)
	}
	return b
}

func readAmounts(r *codec.Reader, amounts ...*Amount) {
	for _, v := range amounts {
		*v = (Amount{Lo: r.Uvarint(), Hi: r.Uvarint()})
		if v.Cmp(MaxAmount) > 0 {
			r.Invalid("an amount is too large")
		}
	}
}

// sealCursor returns bytes as one word, with a checksum that detects a mistyped or truncated one.
func sealCursor(b []byte) string {
	return base64.RawURLEncoding.EncodeToString(binary.LittleEndian.AppendUint32(b, crc32.ChecksumIEEE(b)))
}

// openCursor reverses sealCursor. If the text is damaged, the reader has failed.
func openCursor(text string) *codec.Reader {
	b, err := base64.RawURLEncoding.DecodeString(text)
	end := max(0, len(b)-4)
	r := codec.NewReader(b[:end])
	if err != nil || end == 0 || binary.LittleEndian.Uint32(b[end:]) != crc32.ChecksumIEEE(b[:end]) {
		r.Invalid("wrong checksum")
	}
	return r
}

func cursorError(r *codec.Reader, text string) error {
	if r.End() != nil {
		return fmt.Errorf("%w: %.100q was not returned by an earlier request", ErrCursor, text)
	}
	return nil
}
