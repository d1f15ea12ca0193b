package client

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestSearchListsTheRefundsOfAPayment(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, _ *indexedBank, c *Client) {
		a := openFunded(t, c, "ann:eur", "shop:eur", "rival:eur")
		ann, shop, fees := a[0], a[1], Fees
		order := pay(t, c, must(TextID("transfer", "ann", "order")), testPart{from: ann, to: shop, amount: 1000}, testPart{from: shop, to: fees, amount: 100})
		other := pay(t, c, ID{}, testPart{from: ann, to: shop, amount: 500})
		refund := func(payment ID, reference string, amounts ...uint64) Result {
			<-time.After(time.Second) // on the fake clock, so that each refund has a time of its own
			synctest.Wait()
			note := Note{Reference: reference, Metadata: map[string]string{"why": reference}}
			return must(c.Refund(t.Context(), Refund{ID: NewID(), Payment: payment, Amounts: units(amounts...), Note: note}))
		}
		first := refund(order, "first", 10, 1)
		refund(other, "other", 10)
		second := refund(order, "second", 10, 0)
		refund(order, "fee", 0, 5)

		// RefundOf combines with the other filters, and lists the newest refund first.
		key := order.String()
		for _, x := range []struct {
			q    SearchQuery
			want string
		}{
			{SearchQuery{RefundOf: key}, "fee second first"},
			{SearchQuery{RefundOf: key, Owner: "shop"}, "fee second first"},
			{SearchQuery{RefundOf: "order", Owner: "ann"}, "second first"},
			{SearchQuery{RefundOf: key, Account: Fees}, "fee first"},
			{SearchQuery{RefundOf: key, Metadata: map[string]string{"why": "second"}}, "second"},
			{SearchQuery{RefundOf: key, From: second.CommittedAt}, "fee second"},
			{SearchQuery{RefundOf: key, To: second.CommittedAt}, "first"},
			{SearchQuery{RefundOf: first.Transfer.ID.String()}, ""},
		} {
			var got []string
			for q := x.q; ; {
				q.Limit = 1
				page := must(c.Search(t.Context(), q))
				for _, found := range page.Transfers {
					got = append(got, found.Note.Reference)
				}
				q = SearchQuery{Cursor: page.Next}
				if page.Next == "" { // the cursor keeps the filters
					break
				}
			}
			require.Equal(t, x.want, strings.Join(got, " "), "%+v", x.q)
		}

		// A refund looks the same as in a search by words.
		filtered := must(c.Search(t.Context(), SearchQuery{RefundOf: key, Owner: "ann"})).Transfers[1]
		require.Equal(t, must(c.Search(t.Context(), SearchQuery{Text: "first", Owner: "ann"})).Transfers[0], filtered)

		// The payment must exist, and be visible to the owner.
		for _, q := range []SearchQuery{{RefundOf: "unknown"}, {RefundOf: key, Owner: "rival"}, {RefundOf: "order", Owner: "shop"}} {
			_, err := c.Search(t.Context(), q)
			require.ErrorIs(t, err, ErrNoPayment, "%+v", q)
		}

		// RefundOf combines neither with words nor with another search's cursor.
		unfiltered := must(c.Search(t.Context(), SearchQuery{Limit: 1})).Next
		for _, q := range []SearchQuery{{RefundOf: key, Text: "first"}, {RefundOf: key, Cursor: unfiltered}} {
			_, err := c.Search(t.Context(), q)
			e, ok := errors.AsType[*Error](err)
			require.True(t, ok, "%+v", q)
			require.Equal(t, CodeUsage, e.Code, "%+v", q)
		}
	})
}
