package bank

import (
	"context"
	"errors"
	"maps"
	"slices"

	"raftbank/client"
)

// Captures and refunds have their own text, so a search for an order finds only its first payment or
// its hold. Search.Related adds the rest. Each result then needs further requests, so pages are short.
const (
	maxRelatedResults = 10
	maxCaptures       = 20
)

// addRefunds adds its refunds to each payment that can have some.
func (b *Bank) addRefunds(ctx context.Context, who Caller, found []client.FoundTransfer, payments []Payment) (err error) {
	for i := range found {
		if t := &found[i]; t.Outcome == client.Committed && t.RefundOf.IsZero() {
			if payments[i].Refunds, err = b.refundsOf(ctx, who, t.Key, t.Parts); err != nil && !errors.Is(err, client.ErrNotRefundable) {
				return err
			}
		}
	}
	return nil
}

// addCaptures adds to each hold its newest captures, with their refunds. It adds their coverage to
// that of the holds, and returns no error for it.
func (b *Bank) addCaptures(ctx context.Context, who Caller, s *Search, holds *Found[Hold]) error {
	for i := range holds.Items {
		h := &holds.Items[i] // a forced capture may have left it unchanged
		q := client.SearchQuery{Hold: h.Key, Account: h.Info.Payer(), Owner: s.Owner, Limit: maxCaptures}
		q.AllowPartial = s.AllowPartial || holds.Incomplete() != nil // waiting would not complete the page
		captures, err := b.searchPayments(ctx, who, q, true)
		if err != nil && captures.Incomplete() == nil {
			return err
		}
		h.Captures, h.MoreCaptures = captures.Items, captures.Next
		holds.Coverage = MergeCoverage(holds.Coverage, captures.Coverage)
	}
	return nil
}

// MergeCoverage returns the coverage of an answer that is made of two others.
func MergeCoverage(a, b client.Coverage) client.Coverage {
	union := func(x, y []string) []string { return slices.Compact(slices.Sorted(slices.Values(slices.Concat(x, y)))) }
	merged := client.Coverage{Silent: union(a.Silent, b.Silent), Behind: union(a.Behind, b.Behind)}
	if len(a.Obstacles)+len(b.Obstacles) > 0 {
		merged.Obstacles = client.Obstacles{}
		maps.Copy(merged.Obstacles, a.Obstacles)
		maps.Copy(merged.Obstacles, b.Obstacles)
	}
	return merged
}
