package ledger

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
)

// ErrCursor is wrapped by errors about a statement's cursor that fits no place in the account's history.
var ErrCursor = errors.New("invalid cursor")

// ErrStatement says that an account's rows do not add up to its sums: the state is damaged, or the cursor that
// brought sums along was forged.
var ErrStatement = errors.New("the account's rows do not add up")

// rowOf reads a row of an account's statement, by its position plus 1, and returns that of the one before; false: the row did not
// change the account.
func (s *State) rowOf(a shard.Account, at uint64, r *Row) (before uint64, ok bool) {
	if at == 0 || at > s.history.Len() {
		return 0, false
	}
	s.history.Read(at-1, r)
	switch {
	case r.Kind == RowGenesis:
		return 0, true
	case !r.moves() || !r.Record.Touches(a):
		return 0, false
	case r.Record.Debit() == a:
		return r.PrevOf[0], true
	}
	return r.PrevOf[1], true
}

// share returns the parts of an operation from a row on, and what they do to an account. Its share begins with that row: no earlier part names it.
func (s *State) share(a shard.Account, c shard.Currency, r *Row) (rest Operation, e effect) {
	op, first := s.operationOf(r)
	op = op.WithoutText()
	if r.Kind == RowIntra && r.Reason == ReasonRestored {
		defer func() { e = e.withoutHold() }()
	}
	if !a.OfBank() {
		return op[first:], op.net(a)
	}
	return op[first:], s.placement.eras[s.placement.eraAt(r.Position)].bankEffect(op, &Cursor{Account: a, Currency: c})
}

// sumsBefore returns the sums of an account that a row changed into s. e is the effect of the row's
// operation on the account.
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

// StatementLine is a row that changed an account.
type StatementLine struct {
	Row     Row
	Parts   Operation // what moved money, from the part on that names the account first
	Debit   bool      // Amount left the account
	Amount  Amount    // net, with what was captured from a hold
	Opening bool      // the account began with After
	After   Account   // as it was when this row had changed it
	// SettingsKnown is false for the bank's own accounts, and while the SettingsIndex is incomplete.
	// After then has the current credit line and state.
	SettingsKnown bool
	Cap           Cap        // of that time, if SettingsKnown
	RefundOf      TransferID // the payment, if the line is of a refund
}

// describe sets what the line's row moved. op and e are the results of share.
func (l *StatementLine) describe(op Operation, e effect) {
	whole := e
	whole.move(true, e.captured.WideAdd(e.held))
	if l.Row.Kind == RowHoldEnd || l.Row.Kind == RowHoldLowered {
		whole = effect{amount: l.Row.Record.amount()}
	}
	if l.Row.Record.kind() == KindDecrease {
		whole = effect{amount: l.Row.Available}
	}
	l.Parts, l.Debit, l.Amount = op.Parts(), whole.debit, whole.amount
	l.RefundOf, _ = op.RefundOf()
}

// Cursor says where a statement goes on. Rows before it never change, so it is good for ever, on every replica of
// the shard that has come as far.
type Cursor struct {
	Account  shard.Account
	Currency shard.Currency
	Row      uint64 // position plus 1 of the next row to tell
	Sums     Sums   // of the account when that row had changed it
}

// Statement returns up to n lines, n at least 1, newest first: the newest of all, or those from a cursor on. The currency counts for the bank's own
// accounts alone. Next is where the following page begins; nil: there is none. It reads n rows.
// Errors: ErrCursor, ErrStatement; no lines and no error for an account that is not here.
func (s *State) Statement(a shard.Account, c shard.Currency, from *Cursor, n int) (lines []StatementLine, next *Cursor, err error) {
	lines, next, err = s.statement(a, c, from, n)
	s.useSettingsOfThen(a, lines)
	return lines, next, err
}

// statement is Statement with the account's current settings in every line.
func (s *State) statement(a shard.Account, c shard.Currency, from *Cursor, n int) (lines []StatementLine, next *Cursor, err error) {
	i := s.accounts.Find(a, c)
	if i == accounts.NoSlot {
		return nil, nil, nil
	}
	account := s.accounts.At(i).Account
	at := Cursor{Account: a, Currency: account.Currency, Row: s.accounts.At(i).LastRow, Sums: account.Sums}
	if from != nil {
		at = *from
		if from.Account != a || from.Currency != account.Currency || from.Row > s.history.Len() {
			return nil, nil, fmt.Errorf("%w: it is for account %s at row %d, but the request is for account %s, and %s has %d rows",
				ErrCursor, from.Account, from.Row, a, s.shard, s.history.Len())
		}
	}
	for at.Row > 0 && len(lines) < n {
		l, row := StatementLine{After: account}, at.Row
		l.After.Sums = at.Sums
		before, ok := s.rowOf(a, row, &l.Row)
		if !ok {
			return nil, nil, fmt.Errorf("%w: row %d of %s does not belong to account %s", ErrCursor, row-1, s.shard, a)
		}
		if l.Opening = l.Row.Kind == RowGenesis || l.Row.Kind == RowOpen; l.Opening {
			if !account.Bank && at.Sums != s.opening(&l.Row) {
				return nil, nil, fmt.Errorf("%w: account %s was opened with %+v, but its rows imply %+v", ErrStatement, a, s.opening(&l.Row), at.Sums)
			}
			return append(lines, l), nil, nil
		}
		if l.Row.Kind == RowMoved { // no line: the parent's statement has the vote
			at.Sums, ok = s.beforeMove(&at, &l.Row)
		} else {
			op, e := s.share(a, account.Currency, &l.Row)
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
		return lines, nil, nil // made when it was first used
	}
	return nil, nil, fmt.Errorf("%w: the rows of account %s end before its opening", ErrStatement, a)
}

// opening is what an account has at first.
func (s *State) opening(r *Row) Sums {
	if r.Kind == RowOpen {
		return Sums{}
	}
	return Sums{CreditsPosted: Units(s.genesis.OpeningBalance)}
}

// cursorVersion is the first byte of a cursor.
const cursorVersion = 1

// String returns the cursor as one word that ParseCursor reads. People pass it on and need not understand it.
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
