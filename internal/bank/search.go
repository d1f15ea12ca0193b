package bank

import (
	"context"
	"errors"
	"time"

	"raftbank/client"
)

// silentNamesTimeout bounds the wait for names if a cluster is known to be silent. Its accounts then
// appear as numbers.
const silentNamesTimeout = 500 * time.Millisecond

// Search selects payments or holds.
type Search struct {
	client.SearchQuery
	AccountName string // the name or number of an account; it replaces Account
	// Related adds the refunds of each payment and the captures of each hold, and shortens the page.
	Related bool
}

// Found is a page of a search, newest first.
type Found[T any] struct {
	Items []T
	Next  string // the cursor of the next page; "" on the last one
	client.Coverage
}

// Search finds the payments that the caller may see.
// An incomplete page comes together with its error, as in client.Client.Search.
// Errors: those of Account and client.Client.Search; *HoldNotFoundError; *ForbiddenError.
func (b *Bank) Search(ctx context.Context, who Caller, s Search) (Found[Payment], error) {
	if err := b.restrict(ctx, who, &s); err != nil {
		return Found[Payment]{}, err
	}
	return b.searchPayments(ctx, who, s.SearchQuery, s.Related)
}

func (b *Bank) searchPayments(ctx context.Context, who Caller, q client.SearchQuery, withRefunds bool) (Found[Payment], error) {
	page, err := b.searchOrLine(ctx, q)
	if errors.Is(err, client.ErrNoHold) {
		err = &HoldNotFoundError{missing(client.ReasonNoHold, "there is no hold %s", q.Hold)}
	}
	if err != nil && page.Incomplete() == nil {
		return Found[Payment]{}, err
	}
	var all []client.Part
	for i := range page.Transfers {
		all = append(all, page.Transfers[i].Parts...)
	}
	namesCtx, cancel := namesContext(ctx, page.Coverage)
	defer cancel()
	names, items := b.names(namesCtx, all), make([]Payment, len(page.Transfers))
	for i := range items {
		t := &page.Transfers[i]
		items[i] = seenAs(who, t, storedDetails(t.Note, t.Terms), names)
	}
	if withRefunds {
		if err := b.addRefunds(ctx, who, page.Transfers, items); err != nil {
			return Found[Payment]{}, err
		}
	}
	return Found[Payment]{items, page.Next, page.Coverage}, err
}

// SearchHolds is Search for holds, whether they are active or have ended.
func (b *Bank) SearchHolds(ctx context.Context, who Caller, s Search) (Found[Hold], error) {
	if err := b.restrict(ctx, who, &s); err != nil {
		return Found[Hold]{}, err
	}
	page, err := b.client.SearchHolds(ctx, s.SearchQuery)
	if err != nil && page.Incomplete() == nil {
		return Found[Hold]{}, err
	}
	namesCtx, cancel := namesContext(ctx, page.Coverage)
	defer cancel()
	found := Found[Hold]{b.namedHolds(namesCtx, who, page.Holds), page.Next, page.Coverage}
	if s.Related {
		if err := b.addCaptures(ctx, who, &s, &found); err != nil {
			return Found[Hold]{}, err
		}
	}
	if s.AllowPartial {
		return found, nil
	}
	return found, found.Incomplete()
}

// SearchCurrency returns the currency of a search's amount, which the search gives or implies.
// Errors: those of Account and Client.SearchCurrency; *ForbiddenError.
func (b *Bank) SearchCurrency(ctx context.Context, who Caller, s Search) (client.Currency, error) {
	if err := b.restrict(ctx, who, &s); err != nil {
		return "", err
	}
	return b.client.SearchCurrency(ctx, s.SearchQuery)
}

// Totals sums the payments that the caller may see, by period.
// Errors: those of client.Client.PaymentTotals; *ForbiddenError.
func (b *Bank) Totals(ctx context.Context, who Caller, q client.TotalsQuery) (totals client.PaymentTotals, err error) {
	if err := who.need(rightRead); err != nil {
		return totals, err
	}
	if q.Owner, err = who.scope(q.Owner); err != nil {
		return totals, err
	}
	return b.client.PaymentTotals(ctx, q)
}

// restrict limits a search to the caller's owner and to the size of a page, and finds its account.
func (b *Bank) restrict(ctx context.Context, who Caller, s *Search) (err error) {
	if err := who.need(rightRead); err != nil {
		return err
	}
	if who.Owner != "" && s.Actor != "" {
		return forbidden("token %s is restricted to the accounts of %s, so it cannot search by actor", who.Name, who.Owner)
	}
	if s.Declined && s.Related {
		return &client.Error{Code: client.CodeUsage, Message: "declined cannot be combined with related"}
	}
	if s.Related && (s.Limit == 0 || s.Limit > maxRelatedResults) {
		s.Limit = maxRelatedResults
	}
	if s.Owner, err = who.scope(s.Owner); err == nil && s.AccountName != "" {
		s.Account, err = b.Account(ctx, who, s.AccountName)
	}
	return err
}

func namesContext(ctx context.Context, c client.Coverage) (context.Context, context.CancelFunc) {
	if len(c.Silent) > 0 {
		return context.WithTimeout(ctx, silentNamesTimeout)
	}
	return ctx, func() {}
}
