package ledger

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"raftbank/internal/core/shard"
)

// ErrCursor is wrapped by errors about a cursor that is malformed, or does not point into the
// account's history.
var ErrCursor = errors.New("invalid cursor")

// ErrStatement means that an account's rows do not add up to its sums. Either the state is damaged,
// or the sums came from a forged cursor.
var ErrStatement = errors.New("the account's rows do not add up")

// rowOf reads the row whose position plus 1 is at into r, and returns the position plus 1 of the
// account's previous row. ok is false if the row did not change the account.
func (s *State) rowOf(a shard.Account, at uint64, r *Row) (before uint64, ok bool) {
	if at == 0 || at > s.history.Len() {
		return 0, false
	}
	s.history.Read(at-1, r)
	switch {
	case r.Kind == RowGenesis:
		return 0, true
	case !r.changesSums() || !r.Record.Touches(a):
		return 0, false
	case r.Record.Debit() == a:
		return r.PrevOf[0], true
	}
	return r.PrevOf[1], true
}

// effectOn returns the effect of a row's operation on an account, and the operation's records from
// that row on. r must be in the account's chain, so no earlier part names the account.
func (s *State) effectOn(a shard.Account, c shard.Currency, r *Row) (rest Operation, e effect) {
	op, first := s.operationOf(r)
	if r.Kind == RowIntra && r.Reason == ReasonRestored {
		defer func() { e = e.withoutHold() }()
	}
	if !a.OfBank() {
		return op[first:], op.WithoutText().net(a)
	}
	return op[first:], s.placement.eras[s.placement.eraAt(r.Position)].bankEffect(op.WithoutText(), &Cursor{Account: a, Currency: c})
}

// sumsBefore undoes a row: given an account's sums s after the row, it returns those before it. e
// is the effect of the row's operation on the account. It returns false if the row does not fit the
// sums.
func sumsBefore(s Sums, r *Row, e *effect) (Sums, bool) {
	posted, pending := s.Side(e.debit)
	ok := true
	take := func(from *Amount, amount Amount) {
		less, enough := from.Sub(amount)
		*from, ok = less, ok && enough
	}
	give := func(to *Amount, amount Amount) {
		more, fits := to.Add(amount)
		*to, ok = more, ok && fits
	}
	switch r.Kind {
	case RowIntra, RowCommit:
		take(posted, e.amount)
		take(&s.DebitsPosted, e.captured)
		give(&s.Held, e.captured)
		if r.Kind == RowCommit {
			give(pending, e.amount)
		}
	case RowPrepare:
		take(pending, e.amount)
	case RowAbort:
		give(pending, e.amount)
	case RowAdjust:
		if r.Record.kind() == KindIncrease {
			take(&s.Held, r.Available)
		} else {
			give(&s.Held, r.Available)
		}
	case RowHold:
		take(&s.Held, r.Record.amount())
	case RowHoldEnd, RowHoldLowered:
		give(&s.Held, r.Record.amount())
	case RowGenesis, RowTombstone, RowOpen, RowSet, RowErase, RowExtend, RowResize, RowSplit, RowHandover, RowMoved, RowName, RowAncestor, RowChart, RowActor, RowRevoke:
		ok = false
	}
	return s, ok
}

// StatementLine describes a row that changed an account.
type StatementLine struct {
	Row     Row
	Parts   Operation // the operation's parts, from the first that names the account
	Records Operation // Parts, and the link and text that follow their rows
	Debit   bool      // Amount was debited, not credited
	Amount  Amount    // the net amount, including what was captured from a hold
	Opening bool      // the line is the account's opening
	After   Account   // the account after this row
	// SettingsKnown is false for the company accounts, and while the SettingsIndex is incomplete.
	// After then has the current credit line and state.
	SettingsKnown bool
	Cap           Cap        // the cap at that time, if SettingsKnown
	RefundOf      TransferID // the refunded payment, if the line is a refund
}

// describe sets the line's parts and amount. op and e are the results of effectOn.
func (l *StatementLine) describe(op Operation, e effect) {
	whole := e
	whole.move(true, e.captured.WideAdd(e.held))
	if l.Row.Kind == RowHoldEnd || l.Row.Kind == RowHoldLowered {
		whole = effect{amount: l.Row.Record.amount()}
	}
	if l.Row.Record.kind() == KindDecrease {
		whole = effect{amount: l.Row.Available}
	}
	l.Records = op
	l.Parts = op.Parts()
	l.Debit = whole.debit
	l.Amount = whole.amount
	l.RefundOf, _ = op.RefundOf()
}

// Cursor is the position at which a statement continues. Rows never change, so a cursor stays valid
// permanently, on every replica of the shard that has its row.
type Cursor struct {
	Account  shard.Account
	Currency shard.Currency
	Row      uint64 // position plus 1 of the next row to read
	Sums     Sums   // the account's sums after that row
}

// Statement returns up to n lines of an account's statement, newest first. n must be at least 1. It
// starts at from, or at the newest row if from is nil, and follows about n rows of the account's
// chain. c selects the share of a company account, and is otherwise ignored. next is where the
// following page begins, or nil at the end.
//
// For an account that is not on this shard, it returns no lines and no error. Errors: ErrCursor,
// ErrStatement.
func (s *State) Statement(a shard.Account, c shard.Currency, from *Cursor, n int) (lines []StatementLine, next *Cursor, err error) {
	t, ok := s.Timeline(a, c)
	if !ok {
		return nil, nil, nil
	}
	return s.statement(&t, from, n, func() {})
}

// Statement is State.Statement at the moment of a Timeline, which must be no newer than a.
func (a *Archive) Statement(t *Timeline, from *Cursor, n int) (lines []StatementLine, next *Cursor, err error) {
	return a.rows.statement(t, from, n, a.Pause)
}

func (s *State) statement(t *Timeline, from *Cursor, n int, pause func()) (lines []StatementLine, next *Cursor, err error) {
	lines, next, err = s.statementLines(t, from, n, pause)
	s.usePastSettings(t, lines, pause)
	return lines, next, err
}

// usualLines is how many lines of a statement are allocated at first. Most pages have no more.
const usualLines = 50

// statementLines is statement with the account's current settings in every line.
func (s *State) statementLines(t *Timeline, from *Cursor, n int, pause func()) (lines []StatementLine, next *Cursor, err error) {
	a, account := t.number, t.account
	at := Cursor{Account: a, Currency: account.Currency, Row: t.lastRow, Sums: account.Sums}
	if from != nil {
		at = *from
		if from.Account != a || from.Currency != account.Currency || from.Row > t.rows {
			return nil, nil, fmt.Errorf("%w: it is for account %s at row %d, but the request is for account %s, and %s has %d rows",
				ErrCursor, from.Account, from.Row, a, s.shard, t.rows)
		}
	}
	lines = make([]StatementLine, 0, min(n, usualLines))
	var l StatementLine // outside the loop, because reading a row moves it to the heap
	for at.Row > 0 && len(lines) < n {
		pause()
		row := at.Row
		l = StatementLine{After: account}
		l.After.Sums = at.Sums
		before, ok := s.rowOf(a, row, &l.Row)
		if !ok {
			return nil, nil, fmt.Errorf("%w: row %d of %s does not belong to account %s", ErrCursor, row-1, s.shard, a)
		}
		if l.Opening = l.Row.Kind == RowGenesis || l.Row.Kind == RowOpen; l.Opening {
			if !account.Bank && at.Sums != s.openingSums(&l.Row) {
				return nil, nil, fmt.Errorf("%w: account %s was opened with %+v, but its rows imply %+v", ErrStatement, a, s.openingSums(&l.Row), at.Sums)
			}
			return append(lines, l), nil, nil
		}
		if l.Row.Kind == RowMoved { // not a line: the parent's statement shows the vote
			at.Sums, ok = s.beforeMove(&at, &l.Row)
		} else {
			op, e := s.effectOn(a, account.Currency, &l.Row)
			l.describe(op, e)
			lines = append(lines, l)
			at.Sums, ok = sumsBefore(at.Sums, &l.Row, &e)
		}
		if !ok {
			return nil, nil, fmt.Errorf("%w: before row %d of %s, account %s would be below zero", ErrStatement, row-1, s.shard, a)
		}
		at.Row = before
	}
	switch {
	case at.Row > 0:
		return lines, &at, nil
	case account.Bank && at.Sums == (Sums{}):
		return lines, nil, nil // a share has no opening row: its first use creates it
	}
	return nil, nil, fmt.Errorf("%w: the rows of account %s end before its opening", ErrStatement, a)
}

// openingSums returns the sums with which a RowOpen or the RowGenesis creates a customer's account.
func (s *State) openingSums(r *Row) Sums {
	if r.Kind == RowOpen {
		return Sums{}
	}
	return Sums{CreditsPosted: Units(s.genesis.OpeningBalance)}
}

// cursorVersion is the first byte of a cursor.
const cursorVersion = 1

// String returns the cursor as an opaque token that ParseCursor reads.
func (c *Cursor) String() string {
	b := binary.AppendUvarint([]byte{cursorVersion}, uint64(c.Account))
	b = binary.AppendUvarint(binary.AppendUvarint(b, c.Row), uint64(c.Currency))
	for _, v := range []Amount{c.Sums.DebitsPosted, c.Sums.CreditsPosted, c.Sums.DebitsPending, c.Sums.CreditsPending, c.Sums.Held} {
		b = binary.AppendUvarint(binary.AppendUvarint(b, v.Lo), v.Hi)
	}
	b = binary.LittleEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
	return base64.RawURLEncoding.EncodeToString(b)
}

// ParseCursor reads what String wrote. Errors: ErrCursor.
func ParseCursor(text string) (*Cursor, error) {
	b, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(b) < 5 || b[0] != cursorVersion ||
		binary.LittleEndian.Uint32(b[len(b)-4:]) != crc32.ChecksumIEEE(b[:len(b)-4]) {
		return nil, fmt.Errorf("%w: %q was not returned by a statement request", ErrCursor, text)
	}
	b = b[1 : len(b)-4]
	var fields [13]uint64
	for i := range fields {
		v, n := binary.Uvarint(b)
		if n <= 0 {
			return nil, fmt.Errorf("%w: %q is truncated", ErrCursor, text)
		}
		fields[i], b = v, b[n:]
	}
	if len(b) > 0 || fields[1] == 0 || fields[2]>>32 != 0 || (fields[4]|fields[6]|fields[8]|fields[10]|fields[12])>>63 != 0 {
		return nil, fmt.Errorf("%w: %q was not returned by a statement request", ErrCursor, text)
	}
	amount := func(i int) Amount { return Amount{Lo: fields[i], Hi: fields[i+1]} }
	return &Cursor{Account: shard.Account(fields[0]), Row: fields[1], Currency: shard.Currency(fields[2]), Sums: Sums{
		DebitsPosted: amount(3), CreditsPosted: amount(5), DebitsPending: amount(7), CreditsPending: amount(9), Held: amount(11),
	}}, nil
}
