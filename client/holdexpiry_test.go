package client

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

func TestHoldDurationIdentifiesARetry(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		const week = 7 * 24 * time.Hour
		start := time.Unix(1_700_000_000, 0) // the time of the test bank
		for amount, firstAnswer := range map[uint64]error{1: nil, 1 << 40: ErrInsufficientFunds} {
			h := Hold{ID: NewID(), From: 1, To: 2, Amount: Units(amount), For: week, End: start.Add(week)}
			first, err := c.PlaceHold(t.Context(), h)
			wantError(t, "first request", err, firstAnswer)

			// A retry has a later end but the same duration, and gets the first answer.
			h.End = h.End.Add(time.Hour)
			retry, err := c.PlaceHold(t.Context(), h)
			wantError(t, "retry an hour later", err, firstAnswer)
			require.Equal(t, first.Transfer.UserData, retry.Transfer.UserData)
			require.False(t, retry.Already.IsZero())

			// Another duration is another hold.
			h.For += time.Second
			_, err = c.PlaceHold(t.Context(), h)
			wantError(t, "another duration", err, ErrIDConflict)
		}

		// Version 0.2.0 did not store the duration.
		h := Hold{ID: NewID(), From: 1, To: 2, Amount: Units(1), End: start.Add(week - 2*time.Second)}
		_, err := c.PlaceHold(t.Context(), h)
		wantError(t, "old hold", err, nil)
		h.For, h.End = week, h.End.Add(time.Hour)
		_, err = c.PlaceHold(t.Context(), h)
		wantError(t, "retry of the old hold", err, nil)

		// The conflict advises extending the hold instead.
		h.For = 2 * week
		_, err = c.PlaceHold(t.Context(), h)
		require.ErrorIs(t, err, ErrIDConflict)
		require.ErrorContains(t, err, "extend")
	})
}

// TestHoldRetryThatCannotBeChecked: a retry must not be called a conflict because the first request
// cannot be read.
func TestHoldRetryThatCannotBeChecked(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		h := Hold{ID: NewID(), From: 1, To: 2, Amount: Units(1), For: time.Hour, End: time.Unix(1_900_000_000, 0)}
		_, err := c.PlaceHold(t.Context(), h)
		wantError(t, "first request", err, nil)
		n.set(func() {
			n.editReply = func(_ shard.ServerID, r *wire.Reply) error {
				if len(r.Body) > 0 && len(r.Results) == 0 { // the reply to a query
					r.Status, r.Body = wire.StatusBusy, nil
				}
				return nil
			}
		})
		h.End = h.End.Add(time.Minute)
		_, err = c.PlaceHold(t.Context(), h)
		wantError(t, "retry", err, ErrUnavailable)
	})
}

// TestRefusalSaysThatTheTimeIsAhead relies on synctest's fake clock, which is 23 years behind the
// test bank's.
func TestRefusalSaysThatTheTimeIsAhead(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		for lasts, want := range map[time.Duration]string{time.Hour: "the bank's time is ahead", -time.Hour: "had already passed"} {
			r, err := c.PlaceHold(t.Context(), Hold{From: 1, To: 2, Amount: Units(1), End: time.Now().Add(lasts)})
			require.ErrorIs(t, err, ErrNoHold, "a hold for %v", lasts)
			require.ErrorContains(t, err, want, "a hold for %v", lasts)
			require.Contains(t, r.Why(), want, "a hold for %v", lasts)
		}
	})
}

func TestIncomingHolds(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		// Place holds from both clusters. The fourth has another payee, and the fifth is released.
		var want []string
		for i, payer := range []Account{1, 11, 11, 3, 1, 12, 11, 1} {
			h := Hold{ID: NewID(), From: payer, To: 2, Amount: Units(1), End: time.Unix(1_900_000_000, 0)}
			if i == 3 {
				h.To = 4
			}
			_, err := c.PlaceHold(t.Context(), h)
			if i == 4 && err == nil {
				_, err = c.ReleaseHold(t.Context(), h.ID)
			} else if i != 3 {
				want = append(want, h.ID.String())
			}
			wantError(t, "hold", err, nil)
		}
		slices.Sort(want)

		// Pages of any size list the others.
		for limit := range 8 {
			var got []string
			for q, more := (IncomingQuery{Payee: 2, Limit: limit}), true; more; more = q.After != "" {
				page, next, err := c.IncomingHolds(t.Context(), q)
				require.NoError(t, err, "%+v", q)
				require.NotEmpty(t, page, "%+v", q)
				if limit > 0 {
					require.LessOrEqual(t, len(page), limit, "%+v", q)
				}
				for _, h := range page {
					got = append(got, h.ID)
				}
				q.After = next
			}
			slices.Sort(got)
			require.Equal(t, want, got, "pages of %d", limit)
		}

		// The list needs a valid cursor, and an answer from every cluster.
		_, _, err := c.IncomingHolds(t.Context(), IncomingQuery{Payee: 2, After: "7"})
		require.Error(t, err, "an invalid cursor was accepted")
		muteFirstCluster(n, true)
		_, _, err = c.IncomingHolds(t.Context(), IncomingQuery{Payee: 12})
		wantError(t, "during an outage", err, ErrUnavailable)
	})
}
