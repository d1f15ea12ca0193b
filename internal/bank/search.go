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
}

// Found is a page of a search, newest first.
type Found[T any] struct {
	Items []T
	Next  string // the cursor of the next page; "" on the last one
	client.Coverage
}

// Search finds the payments that the caller may see.
// Errors: those of Account and client.Client.Search; *HoldNotFoundError; *ForbiddenError.
func (b *Bank) Search(ctx context.Context, who Caller, s Search) (Found[Payment], error) {
	if err := b.restrict(ctx, who, &s); err != nil {
		return Found[Payment]{}, err
	}
	page, err := b.client.Search(ctx, s.SearchQuery)
	if errors.Is(err, client.ErrNoHold) {
		err = &HoldNotFoundError{missing(client.ReasonNoHold, "there is no hold %s", s.Hold)}
	}
	if err != nil {
		return Found[Payment]{}, err
	}
	var all []client.Part
	for i := range page.Transfers {
		all = append(all, page.Transfers[i].Parts...)
	}
	ctx, cancel := namesContext(ctx, page.Coverage)
	defer cancel()
	names, items := b.names(ctx, all), make([]Payment, len(page.Transfers))
	for i := range items {
		items[i] = seenAs(who, &page.Transfers[i], names)
	}
	return Found[Payment]{items, page.Next, page.Coverage}, nil
}

// SearchHolds is Search for holds, whether they are active or have ended.
func (b *Bank) SearchHolds(ctx context.Context, who Caller, s Search) (Found[Hold], error) {
	if err := b.restrict(ctx, who, &s); err != nil {
		return Found[Hold]{}, err
	}
	page, err := b.client.SearchHolds(ctx, s.SearchQuery)
	ctx, cancel := namesContext(ctx, page.Coverage)
	defer cancel()
	return Found[Hold]{b.namedHolds(ctx, who, page.Holds), page.Next, page.Coverage}, err
}

// restrict limits a search to the caller's owner, and finds its account.
func (b *Bank) restrict(ctx context.Context, who Caller, s *Search) (err error) {
	if s.Owner, err = who.Scope(s.Owner); err == nil && s.AccountName != "" {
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
