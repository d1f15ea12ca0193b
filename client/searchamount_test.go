package client

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// sendParts sends a transfer with a reference, and returns its result, which may be a refusal.
func sendParts(t *testing.T, c *Client, reference string, parts ...Part) Result {
	first := parts[0]
	r, _ := c.Transfer(t.Context(), Transfer{
		From: first.From, To: first.To, Amount: first.Amount, Currency: first.Currency, And: parts[1:], Note: Note{Reference: reference},
	})
	return r
}

// payParts is sendParts for a transfer that must commit.
func payParts(t *testing.T, c *Client, reference string, parts ...Part) ID {
	t.Helper()
	r := sendParts(t, c, reference, parts...)
	require.NoError(t, r.Err())
	return r.Transfer.ID
}

func partOf(from, to Account, amount uint64) Part {
	return Part{From: from, To: to, Amount: Units(amount)}
}

// foundReferences follows a search with nothing but its cursors, and returns the results' references.
func foundReferences(t *testing.T, c *Client, q SearchQuery) string {
	t.Helper()
	var references []string
	for more := true; more; more = q.Cursor != "" {
		q.Limit = 1
		page, err := c.Search(t.Context(), q)
		require.NoError(t, err)
		for _, found := range page.Transfers {
			references = append(references, found.Note.Reference)
		}
		q = SearchQuery{Cursor: page.Next}
	}
	return strings.Join(references, " ")
}

func TestSearchByAmount(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, _ *indexedBank, c *Client) {
		a := openFunded(t, c, "mia:eur", "shop:eur", "courier:eur")
		mia, shop, courier := a[0], a[1], a[2]
		dollars := must(c.OpenAccount(t.Context(), Opening{Name: "mia:usd", Currency: "USD"}))
		booking := func(amount uint64) Part { return Part{From: Fees, To: World, Amount: Units(amount), Currency: "EUR"} }

		order := payParts(t, c, "order", partOf(mia, shop, 1000), partOf(mia, courier, 250), partOf(shop, Fees, 30), booking(7))
		payParts(t, c, "dollars", partOf(World, dollars, 1250))
		payParts(t, c, "exchange", partOf(mia, Exchange, 400), partOf(Exchange, dollars, 440), partOf(Exchange, dollars, 1))
		payParts(t, c, "bookings", booking(2), booking(3))
		for i, amounts := range [][]Amount{units(100, 20, 0, 0), units(120, 0, 0, 0), units(5, 0, 0, 0)} {
			<-time.After(time.Second) // on the fake clock, so that each refund has a time of its own
			must(c.Refund(t.Context(), Refund{ID: NewID(), Payment: order, Amounts: amounts, Note: Note{Reference: fmt.Sprint("refund-", i)}}))
		}
		declined := sendParts(t, c, "declined", partOf(mia, shop, 900_000), partOf(courier, shop, 1))
		require.Equal(t, Aborted, declined.Outcome)

		since := time.Unix(1, 0)
		for _, x := range []struct {
			name   string
			amount uint64
			q      SearchQuery
			want   string
		}{
			{"the first part", 1000, SearchQuery{Account: mia}, "order"},
			{"a later part", 250, SearchQuery{Account: mia}, "order"},
			{"a part between company accounts", 7, SearchQuery{Account: mia}, "order"},
			{"the summary", 1250, SearchQuery{Account: mia}, "order"},
			{"not the total with company parts", 1250 + 7, SearchQuery{From: since, Currency: "EUR"}, ""},
			{"not the sum with what is passed on", 1250 + 30, SearchQuery{Account: mia}, ""},
			{"the summary of company parts alone", 5, SearchQuery{Account: World, Currency: "EUR"}, "bookings"},
			{"the account's currency", 1250, SearchQuery{Account: dollars}, "dollars"},
			{"a given currency", 1250, SearchQuery{Owner: "mia", Currency: "USD"}, "dollars"},
			{"a period", 1250, SearchQuery{From: since, Currency: "EUR"}, "order"},
			{"effective dates", 1250, SearchQuery{EffectiveFrom: "1990-01-01", Currency: "EUR"}, "order"},
			{"a part in the second currency", 440, SearchQuery{Account: dollars}, "exchange"},
			{"no summary in the second currency", 441, SearchQuery{Account: dollars}, ""},
			{"other filters apply too", 1000, SearchQuery{Account: mia, Text: "exchange"}, ""},

			{"a visible part", 1000, SearchQuery{Owner: "shop"}, "order"},
			{"not a hidden part", 250, SearchQuery{Owner: "shop"}, ""},
			{"not the summary with hidden parts", 1250, SearchQuery{Owner: "shop"}, ""},
			{"the summary of the visible parts", 1250, SearchQuery{Owner: "mia", Currency: "EUR"}, "order"},

			{"refunds", 120, SearchQuery{Account: mia}, "refund-1 refund-0"},
			{"the refunds of a payment", 120, SearchQuery{Account: mia, RefundOf: order.String()}, "refund-1 refund-0"},
			{"not a hidden part of a refund", 120, SearchQuery{Owner: "shop", RefundOf: order.String()}, "refund-1"},

			{"a decline", 900_001, SearchQuery{Account: mia, Declined: true}, "declined"},
			{"not a hidden part of a decline", 900_000, SearchQuery{Owner: "courier", Declined: true}, ""},
			{"a visible part of a decline", 1, SearchQuery{Owner: "courier", Declined: true}, "declined"},
		} {
			x.q.Amount = Units(x.amount)
			require.Equal(t, x.want, foundReferences(t, c, x.q), x.name)
		}
	})
}

func TestSearchByAmountFindsHoldsAsPlaced(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, _ *indexedBank, c *Client) {
		ctx := t.Context()
		raiseLevel(t, c)
		a := openFunded(t, c, "mia:eur", "hotel:eur")
		end := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
		place := func(reference string, amount uint64, upTo bool) (Result, error) {
			return c.PlaceHold(ctx, Hold{From: a[0], To: a[1], Amount: Units(amount), UpTo: upTo, End: end, Note: Note{Reference: reference}})
		}

		// The first hold grows from 300 to 1,000. The second gets the 99,000 that are left.
		adjusted := must(place("adjusted", 300, false))
		must(c.AdjustHold(ctx, Adjustment{Hold: adjusted.Transfer.ID, Increase: Units(700)}))
		must(place("partial", 500_000, true))
		_, err := place("declined", 42, false)
		require.ErrorIs(t, err, ErrInsufficientFunds)

		for _, x := range []struct {
			amount   uint64
			declined bool
			want     []string
		}{
			{300, false, []string{"adjusted"}},
			{1000, false, nil},
			{99_000, false, []string{"partial"}},
			{500_000, false, nil},
			{42, true, []string{"declined"}},
			{300, true, nil},
		} {
			var got []string
			for _, h := range must(c.SearchHolds(ctx, SearchQuery{Owner: "mia", Amount: Units(x.amount), Declined: x.declined})).Holds {
				got = append(got, ParseNote(h.Text).Reference)
			}
			require.Equal(t, x.want, got, "%+v", x)
		}
	})
}

func TestSearchByAmountRefusesUnclearQueries(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		b.confirmDecimals()
		a := openFunded(t, c, "mia:eur", "shop:eur")
		dollars := must(c.OpenAccount(t.Context(), Opening{Name: "mia:usd", Currency: "USD"}))
		one, now := Units(1), time.Now()
		for _, x := range []struct {
			q    SearchQuery
			want string
		}{
			{SearchQuery{Amount: one, Currency: "EUR"}, "needs an account, an owner or the start of a period"},
			{SearchQuery{Amount: one, Currency: "EUR", To: now}, "needs an account, an owner or the start of a period"},
			{SearchQuery{Amount: one, From: now}, "needs a currency"},
			{SearchQuery{Amount: one, Account: Fees}, "needs a currency"},
			{SearchQuery{Amount: one, Owner: "mia"}, "has accounts in several currencies"},
			{SearchQuery{Amount: one, Owner: "nobody"}, "has no accounts"},
			{SearchQuery{Amount: one, Account: a[0], Currency: "USD"}, "the amount is in USD, but the account is in EUR"},
			{SearchQuery{Amount: one, From: now, Currency: "eur"}, "invalid currency"},
			{SearchQuery{Amount: one, From: now, Currency: "EUX"}, "unknown currency"},
			{SearchQuery{Account: a[0], Currency: "EUR"}, "only together with an amount"},
		} {
			_, err := c.Search(t.Context(), x.q)
			require.ErrorContains(t, err, x.want, "%+v", x.q)
			apiError(t, err, CodeUsage)
		}

		// A missing account implies no currency.
		_, err := c.Search(t.Context(), SearchQuery{Amount: one, Account: dollars + 100})
		require.ErrorIs(t, err, ErrNoAccount)

		// An owner does not learn the currency of another's account, or whether it exists.
		for _, other := range []Account{dollars, dollars + 100} {
			require.Equal(t, Currency("EUR"), must(private{c}.SearchCurrency(t.Context(), SearchQuery{Owner: "shop", Account: other})))
		}
	})
}

func TestSearchByAmountContinuesBehindOtherAmounts(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		// The accounts up to 10 are on the first cluster. Each cluster has several requests' worth of
		// other amounts between the oldest match and the two newest.
		const payee = 5
		payParts(t, c, "old", partOf(11, payee, 77))
		var others []Transfer
		for range 6 * amountHitsAtOnce {
			others = append(others, Transfer{From: 4, To: payee, Amount: Units(1)}, Transfer{From: 12, To: payee, Amount: Units(1)})
		}
		must(c.TransferBatch(t.Context(), others))
		payParts(t, c, "far", partOf(11, payee, 77))
		payParts(t, c, "new", partOf(11, payee, 77))

		// Even the smallest pages take few requests.
		replies := 0
		b.set(func() {
			b.editReply = func(shard.ServerID, *wire.Reply) error {
				replies++
				return nil
			}
		})
		q := SearchQuery{Account: payee, Amount: Units(77)}
		require.Equal(t, "new far old", foundReferences(t, c, q))
		b.set(func() { b.editReply = nil })
		require.Less(t, replies, 50)

		// With slow clusters, a page ends in time. It has the newest matches, although the first cluster
		// has none and has not been read to its end.
		b.set(func() { b.latency = searchPageTime / 4 })
		first := must(c.Search(t.Context(), q))
		require.Len(t, first.Transfers, 2)
		require.Empty(t, first.Silent)
		require.NotEmpty(t, first.Next)

		// The rest follows, even after a split.
		b.set(func() {
			b.latency = 0
			b.split(2, true)
		})
		require.Equal(t, "old", foundReferences(t, c, SearchQuery{Cursor: first.Next}))

		// Earlier versions remove only their own prefixes, so they refuse the cursor.
		require.False(t, strings.HasPrefix(strings.TrimLeft(first.Next, daysPrefix+since050Prefix), "ey"))
	})
}

func TestHiddenAmountsDoNotAffectACursor(t *testing.T) {
	// cursor returns where a shop's search for 77 continues, if the part that it cannot see has an amount.
	cursor := func(hidden uint64) (before map[shard.ID]uint64) {
		inIndexedBank(t, func(t *testing.T, _ *indexedBank, c *Client) {
			a := openFunded(t, c, "mia:eur", "shop:eur", "courier:eur")
			payParts(t, c, "old", partOf(a[0], a[1], 77))
			payParts(t, c, "other", partOf(a[0], a[1], 5), partOf(a[0], a[2], hidden))
			payParts(t, c, "new", partOf(a[0], a[1], 77))
			page := must(c.Search(t.Context(), SearchQuery{Owner: "shop", Amount: Units(77), Limit: 1}))
			before = must(parseSearchCursor(page.Next)).Before
		})
		return before
	}
	unrelated := cursor(9)
	require.Equal(t, unrelated, cursor(77), "a hidden part has the amount")
	require.Equal(t, unrelated, cursor(77-5), "the hidden summary has the amount")
}
