package client

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"raftbank/internal/client/ownership"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

// A search for the refunds of a payment reads the ledger's index of refunds instead of the search
// index, and applies the other filters here. So it is never incomplete, but cannot match words.

// refundPlace is the place of a refund in the results.
type refundPlace struct {
	CommitNs int64  `json:"t"` // the largest value while the refund is in doubt
	Key      string `json:"k"`
}

func placeOfRefund(h *serverapi.SearchHit) refundPlace {
	return refundPlace{cmp.Or(h.CommitNs, math.MaxInt64), h.ID.String()}
}

func (p refundPlace) compare(other refundPlace) int {
	return cmp.Or(cmp.Compare(p.CommitNs, other.CommitNs), cmp.Compare(p.Key, other.Key))
}

// searchRefunds returns a page of the refunds of at.RefundOf, newest first.
func (c *Client) searchRefunds(ctx context.Context, at *searchCursor, limit int) (out searchResult, err error) {
	if f := &at.Filters; f.Text != "" || f.Reference != "" || at.Hold != "" || f.Holds {
		return out, badQuery("a search for the refunds of a payment cannot also select words or holds")
	}
	out.viewer.Owner = at.Owner
	all, err := c.refundsByText(ctx, at)
	if err != nil {
		return out, err
	}
	days, err := c.Books().withTimes(ctx, at.Filters.Days)
	if err != nil {
		return out, err
	}
	owns := c.ownership(ctx, at.Owner, &serverapi.SearchQuery{Series: shard.SeriesOf(at.Owner)})
	for _, r := range all {
		hasAmount, err := at.matchesAmounts(r.Parts, owns)
		if err != nil {
			return out, err
		}
		h := serverapi.SearchHit{Payment: r.Payment}
		day, _ := parseDay("", r.EffectiveDate) // a server wrote it
		counts := days.Includes(day, placeOfRefund(&h).CommitNs)
		matches := refundMatches(&r.Payment, &at.Filters) && hasAmount
		if counts && matches && (at.LastRefund == nil || placeOfRefund(&h).compare(*at.LastRefund) < 0) {
			out.hits = append(out.hits, h)
		}
	}
	slices.SortFunc(out.hits, func(a, b serverapi.SearchHit) int { return placeOfRefund(&b).compare(placeOfRefund(&a)) })
	if len(out.hits) > limit {
		// A list of refunds continues after LastRefund, and needs no positions in the clusters.
		at.Before, at.LastRefund = nil, new(placeOfRefund(&out.hits[limit-1]))
		out.hits, out.next = out.hits[:limit], at.String()
	}
	return out, nil
}

// refundsByText returns the refunds of the payment that a search names by its id or key.
// The search's account chooses among several payments with that id.
func (c *Client) refundsByText(ctx context.Context, at *searchCursor) ([]*serverapi.Refund, error) {
	id, err := TextID("transfer", at.Owner, at.RefundOf)
	if err != nil {
		return nil, err
	}
	q := RefundQuery{Payment: id, Owner: at.Owner}
	found, err := c.findPayment(ctx, q)
	if key, differs := ownership.AsKey(at.RefundOf, id); differs && errors.Is(err, ErrNoPayment) {
		q.Payment = key
		found, err = c.findPayment(ctx, q)
	}
	if q.From = Account(at.Filters.Account); q.From != 0 && errors.Is(err, ErrPaymentAmbiguous) {
		found, err = c.findPayment(ctx, q)
	}
	switch {
	case errors.Is(err, ErrNotRefundable): // it has no refunds
		return nil, nil
	case errors.Is(err, ErrNoPayment):
		return nil, &Error{Code: CodeRefused, Reason: ReasonNoPayment, Phase: "route", Message: "there is no committed payment " + at.RefundOf}
	case err != nil:
		return nil, err
	}
	return c.visibleRefunds(ctx, found)
}

// refundMatches applies the filters for actor, account, metadata and period. A refund in doubt can
// only commit later, so it matches the periods without an end.
func refundMatches(r *serverapi.Payment, q *serverapi.SearchQuery) bool {
	if q.Actor != "" && q.Actor != r.Actor.By && q.Actor != r.Actor.Via {
		return false
	}
	metadata := ParseNote(r.Text).Metadata
	for key, want := range q.Metadata {
		if value, ok := metadata[key]; !ok || value != want {
			return false
		}
	}
	inPeriod := q.ToNs == 0
	if r.CommitNs != 0 {
		inPeriod = q.Includes(r.CommitNs)
	}
	account := Account(q.Account)
	return inPeriod && slices.ContainsFunc(r.Parts, func(p Part) bool { return account == 0 || p.From == account || p.To == account })
}
