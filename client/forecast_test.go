package client

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/client/forecast"
)

func TestSampleIsBoundedAndComplete(t *testing.T) {
	for _, second := range []struct {
		err    error
		usable bool
	}{
		{usable: true},
		{err: ErrUnavailable},
	} {
		// The pages never end. From the second on, they have the error under test.
		var s paymentSample
		err := s.read(t.Context(), func(_ context.Context, q SearchQuery) (SearchPage, error) {
			page := SearchPage{Transfers: make([]FoundTransfer, min(q.Limit, 700)), Next: "more"}
			if q.Cursor == "" {
				return page, nil
			}
			return page, second.err
		})
		require.Equal(t, second.usable, err == nil, "%+v: %v", second, err)
		if second.usable {
			require.Len(t, s.payments, forecast.MaxSample, "%+v", second)
		}
	}
}
