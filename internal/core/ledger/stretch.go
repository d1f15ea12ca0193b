package ledger

import (
	"fmt"
	"math"
)

// This file caches the net effect of consecutive rows of one account, called a stretch. A query for
// a past balance or a past period of a busy account can then skip the rows that an earlier query has
// already undone.

// StretchCosts returns the bounds on the read cost (see readCost) of one stretch, for scans with
// the given budget. A stretch that costs less than least is not worth caching. A stretch ends once
// its cost reaches most.
func StretchCosts(budget int) (least, most int) { return max(budget/64, 2), max(budget/8, 2) }

// Stretch is the effect of undoing consecutive rows in an account's chain.
type Stretch struct {
	next       uint64 // as Cursor.Row, after the stretch
	earliestNs int64  // no row is dated or written earlier
	// Only the difference between from and to is used. It depends on the rows alone, so a forged
	// cursor cannot affect the answers to other callers.
	from, to Sums
}

// StretchCache keeps stretches, by an account's index in a Rewind and the Cursor.Row at which they
// begin. It may forget any of them.
type StretchCache interface {
	// Find returns a stretch, or nil.
	Find(account int, row uint64) *Stretch
	// Add offers a stretch, which never changes afterwards.
	Add(account int, row uint64, s *Stretch)
}

// undo moves a cursor from the beginning of the stretch to its end. Errors: ErrStatement.
func (s *Stretch) undo(c *Cursor) error {
	from, to := amountsOf(&s.from), amountsOf(&s.to)
	for i, sum := range amountsOf(&c.Sums) {
		before, ok := sum.WideAdd(*to[i]).Sub(*from[i])
		if !ok || before.Cmp(MaxAmount) > 0 {
			return fmt.Errorf("%w: the rows up to %d do not fit account %s", ErrStatement, c.Row-1, c.Account)
		}
		*sum = before
	}
	c.Row = s.next
	return nil
}

func amountsOf(s *Sums) [5]*Amount {
	return [...]*Amount{&s.DebitsPosted, &s.CreditsPosted, &s.DebitsPending, &s.CreditsPending, &s.Held}
}

// rewinder is an account of a Rewind that records the stretches which it undoes.
type rewinder struct {
	*Cursor
	index  int
	cache  StretchCache // may be nil
	budget int          // of the scan
	// The stretch that is being recorded.
	start      Cursor
	earliestNs int64
	cost       int
}

// restart begins a stretch at the cursor, and discards the one that was being recorded.
func (r *rewinder) restart() {
	r.start = *r.Cursor
	r.earliestNs = math.MaxInt64
	r.cost = 0
}

// cut ends the stretch at the cursor, and keeps it if it is long enough.
func (r *rewinder) cut() {
	if least, _ := StretchCosts(r.budget); r.cache != nil && r.cost >= least {
		r.cache.Add(r.index, r.start.Row, &Stretch{next: r.Row, earliestNs: r.earliestNs, from: r.start.Sums, to: r.Sums})
	}
	r.restart()
}

// undone adds the row that the cursor has just passed to the stretch.
func (r *rewinder) undone(row *Row, cost int) {
	r.earliestNs = min(r.earliestNs, row.DateNs(), row.TimeNs)
	r.cost += cost
	if _, most := StretchCosts(r.budget); r.cost >= most {
		r.cut()
	}
}

// skip undoes a known stretch that begins at the cursor, if all its rows are dated after atNs.
// Errors: ErrStatement.
func (r *rewinder) skip(atNs int64) (skipped bool, err error) {
	if r.cache == nil {
		return false, nil
	}
	known := r.cache.Find(r.index, r.Row)
	if known == nil {
		return false, nil
	}
	r.cut() // so that the new stretch leads to the known one
	if known.earliestNs <= atNs {
		return false, nil
	}
	err = known.undo(r.Cursor)
	r.restart()
	return true, err
}
