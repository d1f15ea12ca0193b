package webhook

import (
	"errors"
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// TestOccasionalFailuresDoNotSlowDelivery requires the rate of 1,000 events in two minutes.
func TestOccasionalFailuresDoNotSlowDelivery(t *testing.T) {
	const events = 200
	const limit = events * 2 * time.Minute / 1000
	overRate := func(_ int, accepted []time.Time) bool {
		return len(accepted) >= 20 && time.Since(accepted[len(accepted)-20]) < time.Second
	}
	for _, c := range []struct {
		name       string
		fails      func(attempt int, accepted []time.Time) bool
		status     int
		retryAfter string
	}{
		{"one request in 50 fails", func(attempt int, _ []time.Time) bool { return attempt%50 == 0 }, http.StatusBadGateway, ""},
		{"20 a second", overRate, http.StatusTooManyRequests, ""},
		{"20 a second, with Retry-After", overRate, http.StatusTooManyRequests, "1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var accepted []time.Time
				var ids []string
				r := &receiver{answer: func(attempt int, r *http.Request, w http.ResponseWriter) {
					if c.fails(attempt, accepted) {
						w.Header().Set("Retry-After", c.retryAfter)
						w.WriteHeader(c.status)
						return
					}
					accepted = append(accepted, time.Now())
					ids = append(ids, r.Header.Get("webhook-id"))
				}}
				h := newHarness(t)
				h.feed.add(events)
				h.start(endpointText("a", unusedURL, fromBeginning), r)
				pass(limit)
				require.NoError(t, h.stop())

				// Every event has arrived once, in order.
				require.Equal(t, events, len(ids))
				for i, id := range ids {
					require.Equal(t, fmt.Sprint("evt_", i+1), id)
				}

				// Each failure has cost one second.
				failures := h.deliveries[0].failed.Load()
				require.NotZero(t, failures)
				require.Equal(t, time.Duration(failures)*time.Second, accepted[events-1].Sub(accepted[0]))
			})
		})
	}
}

func TestOutageOfTheBankDoesNotLengthenAReceiversDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &receiver{answer: func(attempt int, _ *http.Request, w http.ResponseWriter) {
			if attempt == 1 {
				w.WriteHeader(http.StatusBadGateway)
			}
		}}
		h := newHarness(t)
		h.feed.add(1)
		h.feed.err = errors.New("no cluster answers")
		h.start(endpointText("a", unusedURL, fromBeginning), r)
		pass(5 * time.Minute)

		h.feed.change(func() { h.feed.err = nil })
		pass(10 * time.Minute)
		r.want(t, "1 1")
		require.Equal(t, time.Second, r.times[1].Sub(r.times[0]))
	})
}
