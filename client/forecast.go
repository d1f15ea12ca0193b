package client

import (
	"context"
	"fmt"
	"time"

	"raftbank/internal/client/forecast"
	"raftbank/internal/core/ledger"
)

const (
	// Older payments than forecastPeriod say too little about today's load.
	forecastPeriod  = 30 * 24 * time.Hour
	forecastTimeout = 15 * time.Second
)

// Forecast estimates what splitting each cluster would give, from up to 5,000 of the newest payments
// of the last 30 days. If they are too few or cannot all be read within 15 s, the result says why.
func (c *Client) Forecast(ctx context.Context) Forecast {
	ctx, cancel := context.WithTimeout(ctx, forecastTimeout)
	defer cancel()
	var s paymentSample
	if err := s.read(ctx, c.Search); err != nil {
		return Forecast{Sample: len(s.payments), CannotTell: err.Error()}
	}
	f := forecast.Splits(c.latest().topology, s.payments)
	if f.CannotTell == "" {
		f.Since = s.since
	}
	return f
}

// paymentSample has the accounts of the newest payments.
type paymentSample struct {
	payments []ledger.Operation
	since    time.Time
}

func (s *paymentSample) read(ctx context.Context, search func(context.Context, SearchQuery) (SearchPage, error)) error {
	q := SearchQuery{From: time.Now().Add(-forecastPeriod)}
	for len(s.payments) < forecast.MaxSample {
		q.Limit = min(MaxSearchLimit, forecast.MaxSample-len(s.payments))
		page, err := search(ctx, q)
		if err != nil {
			return fmt.Errorf("recent payments cannot be read: %w", err)
		}
		for i := range page.Transfers {
			t := &page.Transfers[i]
			s.payments = append(s.payments, routable(t.Parts))
			if t.Outcome == Committed {
				s.since = t.CommittedAt
			}
		}
		if page.Next == "" {
			break
		}
		q = SearchQuery{Cursor: page.Next}
	}
	return nil
}
