package ledger

import (
	"maps"
	"math/big"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// Tally is one summand of a shard's totals at a past time. Those totals are the current sums
// (Count.Tally) minus the rows that are dated later. Archive.Subtract subtracts those rows one
// range at a time, so a caller can split the work into bounded requests and add up their tallies.
type Tally struct {
	sums     totals
	accounts map[shard.Currency]int64
	// Untimed lists the subtracted cross-shard transfers that have no commit time. Each participant
	// dates such a transfer by its own row, so another participant may still include it in its
	// totals.
	Untimed []Untimed
}

// Untimed is a transfer between shards with a vote from before the upgrade to LevelFacts.
type Untimed struct {
	ID     TransferID
	Shards []shard.ID
}

// PastTotal is the part of a Tally that is in one currency.
type PastTotal struct {
	Currency        shard.Currency
	Accounts        int64 // of customers
	Customers, Bank *big.Int
}

// maxUntimed bounds Tally.Untimed.
const maxUntimed = 1 << 14

// NewTally returns a tally of nothing.
func NewTally() *Tally { return &Tally{sums: totals{}, accounts: map[shard.Currency]int64{}} }

// Totals returns the tally by currency.
func (t *Tally) Totals() (all []PastTotal) {
	for _, c := range slices.Sorted(maps.Keys(t.sums)) {
		all = append(all, PastTotal{c, t.accounts[c], t.sums[c][0].big(), t.sums[c][1].big()})
	}
	return all
}

// OldestVoteRow returns the position of the oldest vote that is still prepared, or RowCount if there
// is none.
func (s *State) OldestVoteRow() uint64 {
	for n := range s.prepared.all {
		return n.position
	}
	return s.history.Len()
}

// RowRange is the rows from position From up to, but not including, To.
type RowRange struct{ From, To uint64 }

// Subtract reads a range of rows, and subtracts from t those that are dated after atNs. Once it has
// read budget rows, it stops before the next operation. It returns the position at which to
// continue, which is rows.To at the end. rows.To must not exceed Len.
//
// The caller's ranges must also cover the rows that the shard inherited from its parent in a split,
// because those rows changed accounts that this shard has now.
func (a *Archive) Subtract(t *Tally, atNs int64, rows RowRange, budget int) (next uint64) {
	var r Row
	var route Routing
	first, from := uint64(0), max(rows.From, a.RowsUntil(atNs))
	routed := false
	for next = from; next < rows.To; next++ {
		a.readInOrder(next, &r)
		if !r.Continuation {
			if next-from >= uint64(budget) || len(t.Untimed) == maxUntimed {
				return next
			}
			first, routed = next, false
			if r.DateNs() <= atNs {
				invariant.Sometimes("ledger: a past audit includes a commit that was finished later")
				continue
			}
			routed = a.subtractFirst(t, &r, &route)
		}
		if kind := r.Record.kind(); !routed || !kind.transfers() && kind != KindCapture || r.Record.amount().IsZero() {
			continue // text, a condition or a link
		}
		sums := t.sums.of(r.Record.currency())
		for side, account := range r.Record.Accounts() {
			if a.inCurrentSums(&route, int(next-first), side, account, r.Position) {
				sums[totalsIndex(account.OfBank())].add(side != 0, r.Record.amount())
			}
		}
	}
	return rows.To
}

// inCurrentSums reports whether the debit (side 0) or credit (side 1) of a part is included in this
// shard's current sums. The answer can change with a split. A customer's account takes its sums
// with it to its new shard, whereas a company account's sums stay on the shard that wrote the row.
func (a *Archive) inCurrentSums(route *Routing, part, side int, account shard.Account, position uint64) bool {
	if !account.OfBank() {
		return a.Has(account)
	}
	return route.Side(part, side == 0) == a.Shard() && !a.Inherited(position)
}

// subtractFirst handles the first row of an operation that is subtracted. It reports whether the
// operation has posted money, and then sets route.
func (a *Archive) subtractFirst(t *Tally, r *Row, route *Routing) (posted bool) {
	currency := r.Record.currency()
	switch {
	case r.Kind == RowGenesis:
		founding, _ := a.Table().Range(a.Shard())
		t.accounts[currency] -= int64(founding.Len())
		t.sums.of(currency)[totalsIndex(false)].add(true, a.foundingTotal())
		if !a.Inherited(r.Position) {
			t.sums.of(currency)[totalsIndex(true)].add(false, r.Record.amount())
		}
	case r.Kind == RowOpen && a.Has(r.Record.Credit()):
		t.accounts[currency]--
		// Add the currency to the tally, so that Totals lists it even if no money has moved.
		t.sums.of(currency)
	case r.State == Committed && (r.Kind == RowIntra || r.Kind == RowCommit):
		op := a.OperationOf(r)
		*route, _ = a.RouteAt(r.Position, op)
		if route.Cross() && r.CommitNs == 0 {
			if now, _ := a.Route(op); now.Has(a.Shard()) {
				t.Untimed = append(t.Untimed, Untimed{r.Record.ID(), slices.Clone(now.Shards())})
			}
		}
		return true
	}
	return false
}
