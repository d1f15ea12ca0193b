package client

import (
	"context"
	"testing"

	"raftbank/internal/client/forecast"
)

func TestSampleIsBoundedAndComplete(t *testing.T) {
	for _, second := range []struct {
		coverage Coverage
		err      error
		usable   bool
	}{
		{usable: true},
		{coverage: Coverage{Silent: []string{"C2"}}},
		{coverage: Coverage{Behind: []string{"C2"}}},
		{err: ErrUnavailable},
	} {
		var s paymentSample
		err := s.read(t.Context(), func(_ context.Context, q SearchQuery) (SearchPage, error) {
			page := SearchPage{Transfers: make([]FoundTransfer, min(q.Limit, 700)), Next: "more"}
			if q.Cursor == "" {
				return page, nil
			}
			page.Coverage = second.coverage
			return page, second.err
		})
		if (err == nil) != second.usable || second.usable && len(s.payments) != forecast.MaxSample {
			t.Errorf("%+v: %d payments, %v", second, len(s.payments), err)
		}
	}
}
