package view

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi/query"
)

// Some answers need both the current state and old rows. They are built in the event loop, but only
// once a Scan has fetched those rows.

// prefetching returns what build returns, if that needs no disk. Otherwise it returns a Scan that
// fetches what want asks for, and then calls build again. build must have no effects.
func (v *View) prefetching(want func(*ledger.Prefetch), build func(*View) (any, error)) (answer any, err error) {
	if v.State.InMemory(func() { answer, err = build(v) }) {
		return answer, err
	}
	p := v.State.Prefetch()
	want(p)
	return &Scan{Items: max(p.Len(), 1), Run: p.Run, Answer: func(later *View) (answer any, err error) {
		later.Strong = v.Strong
		later.State.WithPrefetched(p, func() { answer, err = build(later) })
		return answer, err
	}}, nil
}

// Prefetching returns a handler like handle that leaves the disk to a Scan. want says what handle
// reads.
func Prefetching[A, H any](want func(*View, *ledger.Prefetch, A), handle func(*View, A) (H, error)) func(*View, A) (any, error) {
	return func(v *View, m A) (any, error) {
		return v.prefetching(func(p *ledger.Prefetch) { want(v, p, m) }, func(v *View) (any, error) { return handle(v, m) })
	}
}

// WantTransfer says what View.TransferByID reads.
func WantTransfer(_ *View, p *ledger.Prefetch, m query.ByID) {
	if m.WithRefunds {
		p.RefundCount(m.ID)
		return
	}
	p.ID(m.ID)
}

// WantRefunds says what View.Refunds reads.
func WantRefunds(_ *View, p *ledger.Prefetch, m query.ByID) { p.Refunds(m.ID) }

// WantFoundingRow says what View.ChartCopy reads if damage has kept the founding time out of memory.
func WantFoundingRow(_ *View, p *ledger.Prefetch, _ query.AtTime) { p.Row(0) }

// WantOriginRows is like WantFoundingRow for View.Finality, which also needs the time of the split.
func WantOriginRows(v *View, p *ledger.Prefetch, _ query.AtTime) {
	p.Row(0)
	if origin, ok := v.State.Origin(); ok {
		p.Row(origin.Row)
	}
}

// WantMetadata says what View.Accounts reads.
func WantMetadata(v *View, p *ledger.Prefetch, m query.AccountsArgs) {
	list, _ := v.listed(m)
	for i := range list {
		p.Metadata(list[i].Number)
	}
}

// WantClosing says what View.Closing reads.
func WantClosing(v *View, p *ledger.Prefetch, m query.ClosingArgs) {
	if number, from, err := v.closingCursor(m); err == nil {
		p.Closing(number, from, Lines(m.Limit))
	}
}

// WantChanges says what View.AccountChanges reads.
func WantChanges(v *View, p *ledger.Prefetch, m query.AccountPage) {
	versions, _ := v.versions(m)
	for _, version := range versions {
		p.AccountChange(m.Account, version)
	}
}

// WantHolds says what View.Holds reads.
func WantHolds(v *View, p *ledger.Prefetch, m query.HoldsArgs) {
	if m.ID.IsZero() {
		v.wantHoldPage(p, m.AccountPage, v.State.HoldsOf)
		return
	}
	p.Hold(m.ID, Adjustments(m))
}

// WantHoldsFor says what View.HoldsFor reads.
func WantHoldsFor(v *View, p *ledger.Prefetch, m query.AccountPage) {
	v.wantHoldPage(p, m, v.State.HoldsFor)
}

func (v *View) wantHoldPage(p *ledger.Prefetch, m query.AccountPage, list holdList) {
	for _, h := range list(m.Account, v.holdCursor(m), Lines(m.Limit)) {
		p.Row(h.Row)
	}
}

// WantNamed says what View.Search reads before its scan.
func WantNamed(_ *View, p *ledger.Prefetch, m query.SearchArgs) {
	q, _ := m.Query.Decode() // Search has checked it, or it would have read nothing
	for _, text := range q.IDs {
		if id, err := ledger.ParseTransferID(text); err == nil {
			p.ID(id)
		}
	}
}

// wantPrepared says what View.InDoubt reads.
func (v *View) wantPrepared(p *ledger.Prefetch) {
	for _, id := range v.State.FirstPrepared(MaxUnfinished) {
		p.ID(id)
	}
}
