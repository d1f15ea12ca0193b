package ledger

import (
	"encoding/binary"
	"fmt"
	"math/big"
	"math/bits"
	"slices"

	"raftbank/internal/core/shard"
)

// This file reads committed payments for the company's reports.

// Booked is a committed payment as one shard has recorded it. It is valid until the next one is read.
type Booked struct {
	Row      uint64 // position of its first row
	CommitNs int64
	Parts    Operation // without conditions, a link or text
	// Founding marks the opening balances of the founding accounts. Its one part has no credit
	// account.
	Founding bool
	// Untimed marks a transfer between shards that has no commit time. Each participant dates it by
	// its own row, so at a period's boundary some may count it and others not.
	Untimed bool
	// local is set if every debit and credit of the payment is known to be in this shard's current
	// sums, so that Sides need not route the payment.
	local bool
}

// bookedChunk is how many rows Payments reads at once. It takes about 0.5 ms.
const bookedChunk = 1024

// maxOperationRows is the most rows of one operation.
const maxOperationRows = MaxDigested + maxTextRecords

// Payments calls visit for each committed payment whose first row is in a range, until visit
// returns false. rows.To must not exceed Len. The result is the position at which to continue: the
// first row of the payment for which visit returned false, or rows.To.
func (a *Archive) Payments(rows RowRange, visit func(*Booked) bool) (next uint64) {
	return a.payments(rows, false, visit)
}

// MergedPayments is like Payments, for a caller that needs only the total over all founding
// accounts, the unnamed accounts that were created with the bank. It may merge consecutive
// transfers between such accounts into one, which has the accounts of the first transfer and the
// total amount.
func (a *Archive) MergedPayments(rows RowRange, visit func(*Booked) bool) (next uint64) {
	return a.payments(rows, true, visit)
}

func (a *Archive) payments(rows RowRange, merge bool, visit func(*Booked) bool) (next uint64) {
	var raw []byte
	var op Operation
	var head RowHead
	var b Booked
	for next = rows.From; next < rows.To; {
		a.Pause()
		// The extra rows complete the last operation that begins in this chunk.
		first, end := next, min(next+bookedChunk, rows.To)
		raw = a.Raw(raw[:0], first, int(min(end+maxOperationRows, a.Len())-first))
		for ; next < end; next++ {
			row := raw[(next-first)*RowSize:]
			kind, flags := RowKind(row[96]), row[99]
			movesMoney := kind == RowIntra || kind == RowCommit || kind == RowGenesis
			if !movesMoney || flags&rowContinuation != 0 || TransferState(row[97]) != Committed {
				continue
			}
			op = SkimOperation(op[:0], row, &head)
			b.Row = next
			b.CommitNs = head.DateNs
			b.Parts = op.Parts()
			b.Founding = kind == RowGenesis
			b.Untimed = flags&rowDated == 0 && (kind == RowCommit || head.Reason == ReasonRestored)
			b.local = kind == RowIntra && head.Reason != ReasonRestored && a.afterLastSplit(next)
			if merge && b.local && flags&rowDated == 0 && isFoundingTransfer(row) {
				next += mergeTransfers(&op[0], row, end-next-1)
			}
			if !visit(&b) {
				return b.Row
			}
		}
	}
	return rows.To
}

// afterLastSplit reports whether the row at a position was written under the current placement
// table.
func (a *Archive) afterLastSplit(position uint64) bool {
	eras := a.rows.placement.eras
	return position >= eras[len(eras)-1].first
}

// SplitSince reports whether this shard has given accounts to a child since the row at a position
// was written.
func (a *Archive) SplitSince(position uint64) bool {
	earlier := a.TableAt(position).Splits()
	later := a.Table().Splits()[len(earlier):]
	return slices.ContainsFunc(later, func(s shard.Split) bool { return s.Parent == a.Shard() })
}

// isFoundingTransfer reports whether the first payment in rows can be merged: it takes a single
// row, is between two founding accounts, and its amount fits in 64 bits, so that a sum cannot
// overflow.
func isFoundingTransfer(rows []byte) bool {
	r := (*Record)(rows)
	alone := len(rows) == RowSize || rows[RowSize+99]&rowContinuation == 0
	return alone && isFoundingAccount(r.Debit()) && isFoundingAccount(r.Credit()) && r.amount().Hi == 0
}

func isFoundingAccount(a shard.Account) bool { return a.Series() == 0 && !a.OfBank() }

// mergeTransfers merges the transfers that follow the first row of rows into first, which is that
// row's record, by adding their amounts. It stops at a row that differs in more than its id, amount
// and founding accounts. It returns the number of rows that it merged, which is at most limit.
func mergeTransfers(first *Record, rows []byte, limit uint64) (merged uint64) {
	le := binary.LittleEndian
	terms := le.Uint64(rows[56:]) // currency, effective date, flags and kind
	timeNs := le.Uint64(rows[80:])
	outcome := le.Uint32(rows[96:]) // the row's kind, state, reason and flags
	total := first.amount()
	for ; merged < limit; merged++ {
		rows = rows[RowSize:]
		alike := le.Uint32(rows[96:]) == outcome && le.Uint64(rows[80:]) == timeNs && le.Uint64(rows[56:]) == terms
		if !alike || !isFoundingTransfer(rows) {
			break
		}
		total = total.WideAdd((*Record)(rows).amount())
	}
	le.PutUint64(first[32:], total.Lo)
	le.PutUint64(first[40:], total.Hi)
	return merged
}

// Side is the debit or the credit side of one part of a payment.
type Side struct {
	Account  shard.Account // 0 stands for the shard's founding accounts together
	Currency shard.Currency
	Debit    bool
	Amount   Amount
}

// Sides appends the debits and credits of a payment that are in this shard's current sums, so that
// each is reported by exactly one shard. After a split, a customer's side is reported by the shard
// that has the account now, and a company account's side by the shard that wrote the row.
func (a *Archive) Sides(sides []Side, b *Booked) []Side {
	if b.Founding {
		return a.foundingSides(sides, b)
	}
	if b.local {
		return allSides(sides, b.Parts)
	}
	var route Routing
	routed := false
	for i := range b.Parts {
		r := &b.Parts[i]
		for side, account := range r.Accounts() {
			if account.OfBank() && !routed {
				route, _ = a.RouteAt(b.Row, b.Parts)
				routed = true
			}
			if a.inCurrentSums(&route, i, side, account, b.Row) {
				sides = append(sides, Side{account, r.currency(), side == 0, r.amount()})
			}
		}
	}
	return sides
}

func allSides(sides []Side, parts Operation) []Side {
	for i := range parts {
		r := &parts[i]
		sides = append(sides, Side{r.Debit(), r.currency(), true, r.amount()})
		sides = append(sides, Side{r.Credit(), r.currency(), false, r.amount()})
	}
	return sides
}

func (a *Archive) foundingSides(sides []Side, b *Booked) []Side {
	r := &b.Parts[0]
	if !a.Inherited(b.Row) {
		sides = append(sides, Side{shard.World, r.currency(), true, r.amount()})
	}
	return append(sides, Side{0, r.currency(), false, a.foundingTotal()})
}

// foundingTotal returns the opening balances of the founding accounts that the shard has now.
func (a *Archive) foundingTotal() (total Amount) {
	founding, _ := a.Table().Range(a.Shard())
	total.Hi, total.Lo = bits.Mul64(founding.Len(), a.rows.genesis.OpeningBalance)
	return total
}

// AccountPayment is a committed payment of one account, with what it debited and credited to it.
type AccountPayment struct {
	Booked
	Debits, Credits Amount
	Link            Row // the row that is in the account's chain
}

// ChainLimit says how far AccountPayments reads.
type ChainLimit struct {
	SinceNs int64  // the chain counts as ended at the first row written before this time
	StopRow uint64 // reading stops once Cursor.Row is at or below StopRow
	Budget  int    // as in Archive.Rewind
}

// AccountPayments follows an account's chain of rows from at.Row on, newest first, and calls visit
// for its committed payments. It sets at.Row to where it continues, which is 0 at the end of the
// chain, and returns how much of the budget it has used. Errors: ErrCursor.
func (a *Archive) AccountPayments(at *Cursor, limit ChainLimit, visit func(*AccountPayment)) (spent int, err error) {
	var p AccountPayment
	var sides []Side
	for last := uint64(0); at.Row > limit.StopRow && spent < limit.Budget; {
		cost := readCost(last, at.Row)
		a.Pause()
		spent, last = spent+cost, at.Row
		before, ok := a.rows.rowOf(at.Account, at.Row, &p.Link)
		r := &p.Link
		switch {
		case !ok:
			return spent, fmt.Errorf("%w: row %d of %s does not belong to account %s", ErrCursor, at.Row-1, a.Shard(), at.Account)
		case r.TimeNs < limit.SinceNs:
			at.Row = 0
			return spent, nil
		}
		at.Row = before
		if r.State != Committed || r.Kind != RowIntra && r.Kind != RowCommit && r.Kind != RowGenesis {
			continue
		}
		op, part := a.rows.operationOf(r)
		p.Booked = Booked{Row: r.Position - uint64(part), CommitNs: r.DateNs(), Parts: op.Parts(), Founding: r.Kind == RowGenesis}
		p.Debits = Amount{}
		p.Credits = Amount{}
		sides = a.Sides(sides[:0], &p.Booked)
		for _, side := range sides {
			switch {
			case side.Account == 0 && !at.Account.OfBank():
				p.Credits = Units(a.rows.genesis.OpeningBalance)
			case side.Account != at.Account || side.Currency != at.Currency:
			case side.Debit:
				p.Debits = p.Debits.WideAdd(side.Amount)
			default:
				p.Credits = p.Credits.WideAdd(side.Amount)
			}
		}
		visit(&p)
	}
	return spent, nil
}

// Line returns the statement line of a row in an account's chain, without the account's sums.
func (a *Archive) Line(account shard.Account, c shard.Currency, r *Row) StatementLine {
	line := StatementLine{Row: *r, Opening: r.Kind == RowGenesis || r.Kind == RowOpen}
	if !line.Opening {
		line.describe(a.rows.effectOn(account, c, r))
	}
	return line
}

// Sum is a sum of amounts that is too wide for payments to overflow it. The zero Sum is 0.
type Sum struct{ wide wideSum }

// Add adds an amount.
func (s *Sum) Add(a Amount) { s.wide.add(a) }

// AddSum adds another sum.
func (s *Sum) AddSum(other Sum) {
	s.wide.add(Amount{Lo: other.wide.lo, Hi: other.wide.mid})
	s.wide.hi += other.wide.hi
}

// Big returns the sum.
func (s *Sum) Big() *big.Int { return s.wide.big() }

// Words returns the sum's 192 bits, least significant word first.
func (s *Sum) Words() [3]uint64 { return [3]uint64{s.wide.lo, s.wide.mid, s.wide.hi} }

// SumOfWords is the inverse of Sum.Words.
func SumOfWords(w [3]uint64) Sum { return Sum{wideSum{lo: w[0], mid: w[1], hi: w[2]}} }
