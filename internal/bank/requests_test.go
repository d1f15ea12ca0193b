package bank

import (
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

// countQueries returns the number of queries of a kind that the servers receive from now on.
func (m market) countQueries(kind wire.QueryKind) *atomic.Int64 {
	count := new(atomic.Int64)
	m.served.Intercept(func(request wire.Message) {
		if q, ok := request.(*wire.QueryRequest); ok && q.Kind == kind {
			count.Add(1)
		}
	})
	return count
}

// separateRefunds makes the servers leave the refunds out of their answers about payments.
func (m market) separateRefunds() {
	m.served.Intercept(func(request wire.Message) {
		if q, ok := request.(*wire.QueryRequest); ok && q.Kind == query.Transfer.Number {
			*q = *query.Transfer.With(query.ByID{ID: query.Transfer.Args(q).ID}).Message(q.Header, q.Strong)
		}
	})
}

func TestLookupOfAPaymentIncludesItsRefunds(t *testing.T) {
	for name, c := range map[string]struct {
		who      Caller
		parts    []string
		refunded bool
		queries  int // for refunds
	}{
		"one part":         {who: operator, parts: []string{"ann:eur bob:eur 100"}},
		"several clusters": {who: operator, parts: []string{"ann:eur bob:eur 100", "ann:eur carl:eur 50", "ann:eur dora:eur 20", "ann:eur @fees 5"}},
		"an owner's parts": {who: owner("bob"), parts: []string{"ann:eur bob:eur 100", "ann:eur carl:eur 50"}},
		"a refund":         {who: operator, parts: []string{"ann:eur @fees 100"}, refunded: true, queries: 1},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMarket(t, client.Options{})
			key := m.pay(operator, "order", c.parts...).Key.String()
			if c.refunded {
				id, err := operator.TransferID("back")
				require.NoError(t, err)
				_, err = m.Refund(t.Context(), operator, RefundOrder{ID: id, Payment: "order", Amount: Amount{Units: client.Units(30)}})
				require.NoError(t, err)
			}

			// A separate query for the refunds also finishes the payment.
			m.separateRefunds()
			_, err := m.Payment(t.Context(), operator, key)
			require.NoError(t, err)
			want, err := m.Payment(t.Context(), c.who, key)
			require.NoError(t, err)
			require.NotEmpty(t, want.Refundable)

			queries := m.countQueries(query.Refunds.Number)
			got, err := m.Payment(t.Context(), c.who, key)
			require.NoError(t, err)
			require.Equal(t, want, got)
			require.EqualValues(t, c.queries, queries.Load())
		})
	}
}

func TestBalanceIncludesTheMetadata(t *testing.T) {
	metadata := &client.Metadata{"email": "eve@example.org"}
	limit := new(client.Units(500))
	for name, o := range map[string]client.Opening{
		"neither":           {},
		"metadata":          {Metadata: metadata},
		"a maximum balance": {MaxBalance: limit},
		"both":              {Metadata: metadata, MaxBalance: limit},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMarket(t, client.Options{})
			o.Name = "eve:eur"
			o.Currency = "EUR"
			account, err := m.client.OpenAccount(t.Context(), o)
			require.NoError(t, err)

			queries := m.countQueries(query.Accounts.Number)
			got, err := m.Accounts(operator).Get(t.Context(), account)
			require.NoError(t, err)
			require.Equal(t, o.Metadata, got.Metadata)
			require.Equal(t, o.MaxBalance != nil, got.MaxBalance == "500")
			require.Zero(t, queries.Load())
		})
	}
}

func TestListOfAnOwnerTakesOneQuery(t *testing.T) {
	m := newMarket(t, client.Options{})
	m.open("ann:savings", "bob", "bob:savings")
	list := func(q client.AccountQuery) (names []string, next string) {
		infos, next, err := m.Accounts(operator).List(t.Context(), q)
		require.NoError(t, err)
		for _, info := range infos {
			names = append(names, info.Name)
		}
		return names, next
	}

	queries := m.countQueries(query.Accounts.Number)
	names, _ := list(client.AccountQuery{Owner: "ann"})
	require.Equal(t, []string{"ann:eur", "ann:savings"}, names)
	require.EqualValues(t, 1, queries.Load())

	// An account whose name is the owner alone comes first, and counts towards the limit.
	names, next := list(client.AccountQuery{Owner: "bob", Limit: 2})
	require.Equal(t, []string{"bob", "bob:eur"}, names)
	names, next = list(client.AccountQuery{After: next})
	require.Equal(t, []string{"bob:savings"}, names)
	require.Empty(t, next)
}
