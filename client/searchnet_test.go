package client

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

func TestSearchByNet(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, _ *indexedBank, c *Client) {
		a := openFunded(t, c, "mia:eur", "shop:eur", "shop:savings", "courier:eur")
		mia, shop, savings, courier := a[0], a[1], a[2], a[3]
		dollars := must(c.OpenAccount(t.Context(), Opening{Name: "mia:usd", Currency: "USD"}))

		sale := payParts(t, c, "sale", partOf(mia, shop, 4000), partOf(shop, Fees, 117))
		payParts(t, c, "saved", partOf(mia, shop, 1000), partOf(shop, savings, 300), partOf(mia, courier, 250))
		payParts(t, c, "internal", partOf(shop, savings, 55))
		payParts(t, c, "exchange", partOf(mia, Exchange, 400), partOf(Exchange, dollars, 440))
		payParts(t, c, "plain", partOf(mia, shop, 3883))
		must(c.Refund(t.Context(), Refund{ID: NewID(), Payment: sale, Amounts: units(100, 3), Note: Note{Reference: "refund"}}))
		declined := sendParts(t, c, "declined", partOf(mia, shop, 900_000), partOf(shop, mia, 1), partOf(courier, shop, 2))
		require.Equal(t, Aborted, declined.Outcome)

		for _, x := range []struct {
			name string
			net  uint64
			q    SearchQuery
			want string
		}{
			{"what an account gains", 3883, SearchQuery{Account: shop}, "plain sale"},
			{"not the amount before the fee", 4000, SearchQuery{Account: shop}, ""},
			{"what an account loses", 1250, SearchQuery{Account: mia}, "saved"},
			{"not the change of another account", 3883, SearchQuery{Account: mia}, "plain"},
			{"a company account", 117, SearchQuery{Account: Fees, Currency: "EUR"}, "sale"},
			{"together with an amount", 3883, SearchQuery{Account: shop, Amount: Units(4000)}, "sale"},

			{"an owner", 3883, SearchQuery{Owner: "shop"}, "plain sale"},
			{"an owner's accounts together", 1000, SearchQuery{Owner: "shop"}, "saved"},
			{"not one account of an owner", 700, SearchQuery{Owner: "shop"}, ""},
			{"the account before the owner", 700, SearchQuery{Owner: "shop", Account: shop}, "saved"},
			{"not a transfer within an owner", 55, SearchQuery{Owner: "shop"}, ""},

			{"the first currency", 400, SearchQuery{Owner: "mia", Currency: "EUR"}, "exchange"},
			{"the second currency", 440, SearchQuery{Owner: "mia", Currency: "USD"}, "exchange"},
			{"not the difference of currencies", 40, SearchQuery{Owner: "mia", Currency: "USD"}, ""},

			{"not after a hidden fee", 3883, SearchQuery{Owner: "mia", Account: shop, Currency: "EUR"}, "plain"},
			{"the visible parts of another's account", 4000, SearchQuery{Owner: "mia", Account: shop, Currency: "EUR"}, "sale"},
			{"not with a hidden part of the payer", 1250, SearchQuery{Owner: "shop", Account: mia}, ""},

			{"the refunds of a payment", 97, SearchQuery{Owner: "shop", RefundOf: sale.String()}, "refund"},
			{"not a refund before its fee", 100, SearchQuery{Owner: "shop", RefundOf: sale.String()}, ""},
			{"not a refund after a hidden fee", 97, SearchQuery{Owner: "mia", Account: shop, Currency: "EUR", RefundOf: sale.String()}, ""},
			{"a decline", 899_999, SearchQuery{Account: mia, Declined: true}, "declined"},
			{"not a part of a decline", 900_000, SearchQuery{Account: mia, Declined: true}, ""},
		} {
			x.q.Net = Units(x.net)
			require.Equal(t, x.want, foundReferences(t, c, x.q), x.name)
		}

		// Earlier versions remove only their own prefixes, so they refuse the cursor.
		first := must(c.Search(t.Context(), SearchQuery{Account: shop, Net: Units(3883), Limit: 1}))
		require.NotEmpty(t, first.Next)
		require.False(t, strings.HasPrefix(strings.TrimLeft(first.Next, daysPrefix+since050Prefix+amountPrefix), "ey"))

		// A period does not say whose balance changed.
		_, err := c.Search(t.Context(), SearchQuery{Net: Units(1), Currency: "EUR", From: time.Unix(1, 0)})
		require.ErrorContains(t, err, "needs the account or the owner")
		apiError(t, err, CodeUsage)
	})
}

// The client does not list the accounts of such an owner, but looks up those of each payment.
func TestSearchByNetOfAnOwnerWithManyAccounts(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, _ *indexedBank, c *Client) {
		var openings []Opening
		for i := range serverapi.MaxSearchAccounts + 1 {
			openings = append(openings, Opening{Name: fmt.Sprint("shop:", i), Currency: "EUR"})
		}
		shop := must(c.OpenAccounts(t.Context(), openings...))

		// The payer's number is in the same series, so only its name tells it from the shop's.
		neighbour := "n"
		for n := 0; shard.SeriesOf(neighbour) != shard.SeriesOf("shop"); n++ {
			neighbour = fmt.Sprint("n", n)
		}
		payer := openFunded(t, c, neighbour+":eur")[0]
		payParts(t, c, "sale", partOf(payer, shop[0], 1000), partOf(shop[0], shop[1], 300), partOf(shop[1], Fees, 30))

		require.Equal(t, "sale", foundReferences(t, c, SearchQuery{Owner: "shop", Currency: "EUR", Net: Units(970)}))
		require.Empty(t, foundReferences(t, c, SearchQuery{Owner: "shop", Currency: "EUR", Net: Units(30)}))
	})
}

func TestHiddenAmountsDoNotAffectACursorOfASearchByNet(t *testing.T) {
	// cursor returns where Mia's search for a shop's net amount continues, if the shop has paid a fee.
	cursor := func(fee uint64) (before map[shard.ID]uint64) {
		inIndexedBank(t, func(t *testing.T, _ *indexedBank, c *Client) {
			a := openFunded(t, c, "mia:eur", "shop:eur")
			payParts(t, c, "old", partOf(a[0], a[1], 77))
			payParts(t, c, "other", partOf(a[0], a[1], 80), partOf(a[1], Fees, fee))
			payParts(t, c, "new", partOf(a[0], a[1], 77))
			page := must(c.Search(t.Context(), SearchQuery{Owner: "mia", Account: a[1], Net: Units(77), Limit: 1}))
			before = must(parseSearchCursor(page.Next)).Before
		})
		return before
	}
	require.Equal(t, cursor(9), cursor(80-77))
}
