package client

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
)

// laggingIndex is an index that has none of its rows until some time.
type laggingIndex struct {
	view.SearchIndex
	until time.Time
}

func (x laggingIndex) Search(a *ledger.Archive, q *serverapi.SearchQuery, named []uint64, oldestPrepared uint64) view.Matches {
	if time.Now().Before(x.until) {
		return view.Matches{Behind: true}
	}
	return x.SearchIndex.Search(a, q, named, oldestPrepared)
}

func (x laggingIndex) Totals(a *ledger.Archive, q *serverapi.TotalsQuery) *serverapi.PaymentTotals {
	if time.Now().Before(x.until) {
		return &serverapi.PaymentTotals{Behind: true}
	}
	return x.SearchIndex.Totals(a, q)
}

// lag puts the index of C2 behind for a while.
func (b *indexedBank) lag(d time.Duration) {
	b.set(func() { b.bank.Search[2] = laggingIndex{b.bank.Search[2], time.Now().Add(d)} })
}

// countPayments has the reads that use the search index. Each returns how many payments it has found.
var countPayments = map[string]func(ctx context.Context, c *Client, day string, allowPartial bool) (int, Coverage, error){
	"search": func(ctx context.Context, c *Client, _ string, allowPartial bool) (int, Coverage, error) {
		page, err := c.Search(ctx, SearchQuery{AllowPartial: allowPartial})
		return len(page.Transfers), page.Coverage, err
	},
	"totals": func(ctx context.Context, c *Client, day string, allowPartial bool) (n int, _ Coverage, _ error) {
		got, err := c.PaymentTotals(ctx, TotalsQuery{To: day, AllowPartial: allowPartial})
		for _, period := range got.Totals {
			n += int(period.Payments)
		}
		return n, got.Coverage, err
	},
}

// payOnBothClusters makes two payments, and returns their day.
func payOnBothClusters(t *testing.T, c *Client) string {
	mustTransfer(t, c, 1, 2, 1)
	id := mustTransfer(t, c, 11, 12, 1).Transfer.ID
	return must(c.GetTransfer(t.Context(), id)).CommittedAt.UTC().Format(time.DateOnly)
}

func TestAnIncompleteAnswerComesWithAnError(t *testing.T) {
	for fault, x := range map[string]struct {
		begin func(*indexedBank)
		want  Coverage
	}{
		"silent": {func(b *indexedBank) { b.silence(2, true) }, Coverage{Silent: []string{"C2"}}},
		"behind": {func(b *indexedBank) { b.lag(time.Hour) }, Coverage{Behind: []string{"C2"}}},
	} {
		for name, count := range countPayments {
			t.Run(fault+" "+name, func(t *testing.T) {
				inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
					day := payOnBothClusters(t, c)
					x.begin(b)

					// The call fails at its deadline, and returns the payment of C1.
					began := time.Now()
					n, coverage, err := count(t.Context(), c, day, false)
					require.ErrorIs(t, err, ErrUnavailable)
					require.ErrorContains(t, err, "C2")
					require.InDelta(t, 3, time.Since(began).Seconds(), 0.2)
					require.Equal(t, 1, n)
					require.Equal(t, x.want, coverage)

					// A caller can accept that answer.
					n, coverage, err = count(t.Context(), c, day, true)
					require.NoError(t, err)
					require.Equal(t, 1, n)
					require.Equal(t, x.want, coverage)
				})
			})
		}
	}
}

func TestAReadWaitsForAnIndexThatIsALittleBehind(t *testing.T) {
	for name, count := range countPayments {
		t.Run(name, func(t *testing.T) {
			inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
				day := payOnBothClusters(t, c)
				b.lag(2500 * time.Millisecond)
				n, coverage, err := count(t.Context(), c, day, false)
				require.NoError(t, err)
				require.Equal(t, 2, n)
				require.Zero(t, coverage)
			})
		})
	}
}

func TestCapturesAreFoundWhileAnotherClusterIsDown(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		hold := Hold{ID: ID{1}, From: 1, To: 2, Amount: Units(5), End: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)}
		must(c.PlaceHold(t.Context(), hold))
		must(c.CaptureHold(t.Context(), Capture{ID: ID{2}, Hold: hold.ID, Amount: Units(1)}))
		b.silence(2, true)

		page, err := c.Search(t.Context(), SearchQuery{Hold: hold.ID.String()})
		require.NoError(t, err)
		require.Len(t, page.Transfers, 1)
	})
}

func TestAStatementsPeriodMustNotEndBeforeItBegins(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, _ *indexedBank, c *Client) {
		now := time.Now()
		_, err := c.History(t.Context(), 1, HistoryOptions{From: now, To: now.Add(-1)})
		apiError(t, err, CodeUsage)
	})
}
