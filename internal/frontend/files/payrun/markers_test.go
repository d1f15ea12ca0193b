package payrun

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
)

type silentHost struct{ Host }

func (silentHost) Progress(string) {}

func TestMarkersStayWithinTheQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &Run{host: silentHost{}, o: Options{Concurrency: 256}}
		began := time.Now()
		var calls atomic.Int64

		// The first request times out.
		err := r.markEach(t.Context(), make([]client.ID, 3000), func(context.Context, client.ID) error {
			if calls.Add(1) == 1 {
				return client.ErrUnknownOutcome
			}
			return nil
		})

		require.NoError(t, err)
		require.EqualValues(t, 3001, calls.Load())
		require.Greater(t, time.Since(began), 3*time.Second)
	})
}
