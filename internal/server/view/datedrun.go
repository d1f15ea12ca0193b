package view

import (
	"math/big"
	"slices"
	"sort"

	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
)

// datedRun is what consecutive rows of an account's chain contribute to a statement by effective
// date. It is never changed once it is built, so the event loop and the scans can share it.
type datedRun struct {
	// start is the run's newest row, and next is where the chain continues after the run's oldest
	// row. Both are encoded like ledger.Cursor.Row.
	start, next            uint64
	later, debits, credits *big.Int // as in serverapi.DatedPage

	// keys are the sort keys of the run's lines, in descending order. Some may be dropped to save
	// memory: if ceiling is set, the keys at or above it, and if truncated is set, the lowest keys.
	keys      []serverapi.LineKey
	ceiling   *serverapi.LineKey
	truncated bool
}

func descending(a, b serverapi.LineKey) int { return b.Compare(a) }

// readRun reads an account's chain backwards, starting at at.Row. Errors: ledger.ErrCursor.
func readRun(a *ledger.Archive, at ledger.Cursor, q *serverapi.ReportQuery, limit ledger.ChainLimit) (*datedRun, error) {
	r := &datedRun{start: at.Row}
	var debits, credits, laterDebits, laterCredits ledger.Sum
	_, err := a.AccountPayments(&at, limit, func(p *ledger.AccountPayment) {
		switch day := q.DayOf(&p.Booked); {
		case q.After(&p.Booked, day):
			laterDebits.Add(p.Debits)
			laterCredits.Add(p.Credits)
		case day >= q.From && !(p.Debits.IsZero() && p.Credits.IsZero()):
			debits.Add(p.Debits)
			credits.Add(p.Credits)
			r.keys = append(r.keys, serverapi.LineKey{Day: day, CommitNs: p.CommitNs, Row: p.Link.Position, Shard: a.ShardAt(p.Row)})
		}
	})
	r.next = at.Row
	r.later = new(big.Int).Sub(laterCredits.Big(), laterDebits.Big())
	r.debits, r.credits = debits.Big(), credits.Big()
	r.keys = copyKeys(r.keys)
	slices.SortFunc(r.keys, descending)
	return r, err
}

// copyKeys returns a copy without spare capacity, so that the original array can be freed.
func copyKeys(keys []serverapi.LineKey) []serverapi.LineKey {
	return append(make([]serverapi.LineKey, 0, len(keys)), keys...)
}

// below returns the keys that are lower than a bound, or all of them if it is nil.
func (r *datedRun) below(bound *serverapi.LineKey) []serverapi.LineKey {
	if bound == nil {
		return r.keys
	}
	return r.keys[sort.Search(len(r.keys), func(i int) bool { return r.keys[i].Compare(*bound) < 0 }):]
}

// covers reports whether the run still has every key that the page requested by q could need.
func (r *datedRun) covers(q *serverapi.ReportQuery) bool {
	if r.ceiling != nil && (q.Below == nil || q.Below.Compare(*r.ceiling) > 0) {
		return false
	}
	return !r.truncated || len(r.below(q.Below)) >= q.Limit
}

// hasLines reports whether any of the rows is a line of the statement.
func (r *datedRun) hasLines() bool { return len(r.keys) > 0 || r.ceiling != nil || r.truncated }

// halved returns a copy of the run with at most half of its keys. It keeps the highest keys that
// are below bound.
func (r *datedRun) halved(bound *serverapi.LineKey) *datedRun {
	half := *r
	keys := r.below(bound)
	if passed := len(r.keys) - len(keys); passed > 0 {
		half.ceiling = new(r.keys[passed-1])
	}
	if n := len(r.keys) / 2; len(keys) > n {
		keys, half.truncated = keys[:n], true
	}
	half.keys = copyKeys(keys)
	return &half
}
