package client

import (
	"cmp"
	"context"

	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
)

// searchDays returns the query's filter on effective dates, or nil if it has none. Bounds that q
// does not set come from kept, the filter in its cursor. withTimes adds the times later. Error:
// usage.
func searchDays(q *SearchQuery, kept *serverapi.SearchDays) (*serverapi.SearchDays, error) {
	from, err := parseDay("first effective date", q.EffectiveFrom)
	if err != nil {
		return nil, err
	}
	to, err := parseDay("last effective date", q.EffectiveTo)
	if kept != nil {
		from, to = cmp.Or(from, kept.From), cmp.Or(to, kept.To)
	}
	switch {
	case err != nil || from == 0 && to == 0:
		return nil, err
	case to != 0 && from > to:
		return nil, badQuery("the period begins on %s, after its last day, %s", dateOf(from), dateOf(to))
	}
	return &serverapi.SearchDays{From: from, To: to}, nil
}

// withTimes returns a filter with the times at which its days begin and end in the bank's time zone.
// The client computes them, because servers can have different zone data.
func (b Books) withTimes(ctx context.Context, days *serverapi.SearchDays) (*serverapi.SearchDays, error) {
	if days == nil {
		return nil, nil
	}
	c, err := b.cached(ctx, func(c *ledger.Chart) bool { return c.ZoneFixed })
	if err != nil {
		return nil, err
	}
	z, err := zoneThrough(c.Chart, max(days.From, days.To))
	if err != nil {
		return nil, err
	}
	timed := serverapi.SearchDays{From: days.From, To: days.To}
	if days.From != 0 {
		timed.FromNs = z.EndOf(days.From - 1)
	}
	if days.To != 0 {
		timed.ToNs = z.EndOf(days.To)
	}
	return &timed, nil
}

// countsIn reports whether a hit passes a filter on days. The client checks every hit, because a
// cluster cannot date a payment that it has only prepared.
func countsIn(h *serverapi.SearchHit, days *serverapi.SearchDays) bool {
	day, _ := parseDay("", h.EffectiveDate) // a server wrote it
	return days.Includes(day, h.DateNs())
}
