package client

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
)

// captureEarly sends forced captures of the hold ID{1} of account 9: one to another cluster, which
// is refunded, and one that is refused. All have the text "secret". A capture of another hold has
// the text "kept".
func captureEarly(t *testing.T, c *Client) {
	ctx, note := t.Context(), Note{Reference: "secret"}
	must(c.CaptureHold(ctx, Capture{ID: ID{2}, Hold: ID{1}, From: 9, To: 11, Amount: Units(5), Force: true, Note: note}))
	must(c.Refund(ctx, Refund{ID: ID{3}, Payment: ID{2}, Amount: Units(1), Note: note}))
	must(c.CaptureHold(ctx, Capture{ID: ID{4}, Hold: ID{8}, From: 9, To: 11, Amount: Units(5), Force: true, Note: Note{Reference: "kept"}}))
	inEuros := []Part{{From: 9, To: Fees, Amount: Units(1), Currency: "EUR"}}
	r, err := c.CaptureHold(ctx, Capture{ID: ID{5}, Hold: ID{1}, From: 9, To: 2, Amount: Units(5), And: inEuros, Force: true, Note: note})
	require.Equal(t, Aborted, r.Outcome, "%v", err)
	require.False(t, r.RefusedLocally())
}

// catchUp brings every search index up to date.
func (b *indexedBank) catchUp() {
	b.set(func() {
		for s, index := range b.bank.Search {
			index.Totals(b.bank.State(s).Archive(), &serverapi.TotalsQuery{Bounds: []int64{0, 1}})
		}
	})
}

func TestErasureOfAHoldIncludesEarlierCaptures(t *testing.T) {
	indexes := map[string]func(*indexedBank){
		"indexed":  (*indexedBank).catchUp,
		"behind":   func(*indexedBank) {},
		"no index": func(b *indexedBank) { b.set(func() { clear(b.bank.Search) }) },
		"split":    func(b *indexedBank) { b.set(func() { b.split(1, true) }) },
	}
	byID, byPayee := Erasure{IDs: []ID{{1}}}, Erasure{Account: 1}
	for name, hold := range map[string]struct {
		amount  uint64
		cancel  bool
		erasure Erasure
	}{
		"placed":            {amount: 9, erasure: byID},
		"placed by payee":   {amount: 9, erasure: byPayee},
		"declined":          {amount: 1 << 40, erasure: byID},
		"declined by payee": {amount: 1 << 40, erasure: byPayee},
		"cancelled":         {cancel: true, erasure: byID},
		"never sent":        {erasure: byID},
	} {
		for index, prepare := range indexes {
			inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
				// The captures arrive before their hold is placed, declined or cancelled.
				b.set(func() { b.bank.RaiseTo(ledger.Level) })
				captureEarly(t, c)
				prepare(b)
				if hold.cancel {
					must(c.CancelHold(t.Context(), ID{1}, 9))
				} else if hold.amount > 0 {
					end := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
					_, _ = c.PlaceHold(t.Context(), Hold{ID: ID{1}, From: 9, To: 1, Amount: Units(hold.amount), End: end})
				}

				// The erasure finds both captures and the refund, and leaves the other hold's
				// capture.
				done := must(c.Erase(t.Context(), hold.erasure))
				require.Equal(t, 1, done.Operations, "%s, %s", name, index)
				require.Equal(t, 3, done.Related, "%s, %s", name, index)
				require.Empty(t, done.Unknown, "%s, %s", name, index)
				text := b.storedText()
				require.NotContains(t, text, "secret", "%s, %s", name, index)
				require.Contains(t, text, "kept", "%s, %s", name, index)
			})
		}
	}
}

func TestErasureEndsIfCapturesNameEachOther(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		b.set(func() { b.bank.RaiseTo(ledger.Level) })
		for id, hold := range map[ID]ID{{1}: {2}, {2}: {1}} {
			must(c.CaptureHold(t.Context(), Capture{ID: id, Hold: hold, From: 9, To: 1, Amount: Units(1), Force: true, Note: Note{Reference: "secret"}}))
		}
		must(c.Erase(t.Context(), Erasure{IDs: []ID{{2}}}))
		require.NotContains(t, b.storedText(), "secret")
	})
}

func TestErasureFindsEveryKindOfLinkInTheIndex(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		b.set(func() { b.bank.RaiseTo(ledger.Level) })
		hold := orderAcrossClusters(t, c)
		_, _ = c.AdjustHold(t.Context(), Adjustment{Hold: hold, From: 9, Increase: Units(1), Note: Note{Reference: "secret"}})
		b.catchUp()
		done := must(c.Erase(t.Context(), Erasure{IDs: []ID{hold}}))
		require.NotContains(t, b.storedText(), "secret")
		require.Equal(t, 3, done.Related)
	})
}
