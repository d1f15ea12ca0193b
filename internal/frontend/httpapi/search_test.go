package httpapi

import (
	"context"

	"raftbank/client"
)

// The fake bank finds nothing. TestSearchAndTotals in package cli uses these routes with real servers.

func (f *fake) Search(context.Context, client.SearchQuery) (client.SearchPage, error) {
	return client.SearchPage{}, f.err
}

func (f *fake) SearchHolds(context.Context, client.SearchQuery) (client.HoldSearchPage, error) {
	return client.HoldSearchPage{}, f.err
}

func (f *fake) PaymentTotals(context.Context, client.TotalsQuery) (client.PaymentTotals, error) {
	return client.PaymentTotals{}, f.err
}
