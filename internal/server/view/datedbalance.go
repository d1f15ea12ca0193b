package view

import (
	"fmt"
	"math/big"

	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
)

// datedStretch has the sums of consecutive rows in an account's chain.
type datedStretch struct {
	*daySums
	next uint64 // where the chain continues after the stretch, encoded like ledger.Cursor.Row
}

// datedBalance returns a scan for a DatedPage without lines, which is all that a balance by
// effective date needs.
func (v *View) datedBalance(at ledger.Cursor, span *ledger.Span, head *serverapi.History, e serverapi.Encoding) *Scan {
	b := &balanceScan{
		at:      at,
		span:    span,
		sinceNs: min(span.From.EarliestNs(), span.To.EarliestNs(), span.KnownNs),
		budget:  v.budget(),
		cached:  snapshotSums[datedStretch](v, fmt.Sprintf("dated %d %d", at.Account, at.Currency)),
	}
	return b.cached.savedAfter(scanOnly(func(a *ledger.Archive) (encoded, error) { return b.page(a, head, e) }))
}

// balanceScan follows an account's chain back to sinceNs. Older rows cannot affect the span.
type balanceScan struct {
	at            ledger.Cursor
	span          *ledger.Span
	sinceNs       int64
	budget, spent int
	cached        *sumSnapshot[datedStretch]
}

func (b *balanceScan) page(a *ledger.Archive, head *serverapi.History, e serverapi.Encoding) (encoded, error) {
	var during, later [2]ledger.Sum
	for b.at.Row > 0 && b.spent < b.budget {
		s, err := b.next(a)
		if err != nil {
			return nil, err
		}
		for i := range s.cells {
			if c := &s.cells[i]; s.after(c, b.span) {
				c.addTo(&later)
			} else if c.day >= b.span.From {
				c.addTo(&during)
			}
		}
	}
	page := serverapi.DatedPage{
		Head: head, Later: new(big.Int).Sub(later[1].Big(), later[0].Big()), Debits: during[0].Big(), Credits: during[1].Big(), Next: b.at.Row,
	}
	return page.Encode(e), nil
}

// next returns the stretch that begins at the cursor, and moves the cursor past it. If it has to
// read the stretch, it stops where the next cached stretch begins.
func (b *balanceScan) next(a *ledger.Archive) (*datedStretch, error) {
	first := b.at.Row
	if s := b.cached.at(first); s != nil && s.firstNs >= b.sinceNs && s.serves(b.span) {
		b.at.Row = s.next
		b.spent += s.cost()
		return s, nil
	}
	least, most := ledger.StretchCosts(b.budget)
	days := newDayAdder(b.span)
	limit := ledger.ChainLimit{SinceNs: b.sinceNs, StopRow: b.cached.below(first), Budget: most}
	spent, err := a.AccountPayments(&b.at, limit, func(p *ledger.AccountPayment) {
		cell := days.payment(&p.Booked)
		days.add(cell, true, p.Debits)
		days.add(cell, false, p.Credits)
	})
	if err != nil {
		return nil, err
	}
	b.spent += spent
	s := &datedStretch{days.finish(), b.at.Row}
	// Do not cache the last stretch: it may end at sinceNs, which differs between queries.
	if s.next > 0 && spent >= least {
		b.cached.add(first, s, s.sliceBytes())
	}
	return s, nil
}
