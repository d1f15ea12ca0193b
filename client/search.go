package client

import (
	"cmp"
	"context"
	"slices"
	"time"

	"raftbank/internal/serverapi"
)

// Limits of a search.
const (
	DefaultSearchLimit = 50
	MaxSearchLimit     = 1000
	MaxSearchText      = serverapi.MaxSearchText  // characters of SearchQuery.Text, and of Reference
	MaxSearchMetadata  = serverapi.MaxSearchPairs // pairs in SearchQuery.Metadata
)

// SearchQuery selects payments or holds. All filters that are set must match, so the zero value
// lists the newest ones of the whole bank.
//
// Words match as a whole and in any order, ignoring case, accents and punctuation: "4711" finds
// "Order #4711" and "INV/2026/4711", but not "47110". In scripts without spaces, such as Chinese,
// any part of a phrase matches. Words without a space between them, as in an e-mail address, must be
// adjacent and in order. A word also matches its parts: "OBrien" and "O'Brien" find each other.
type SearchQuery struct {
	// Text has words from the reference, the metadata values or Note.ID. It may also be an id.
	Text      string
	Reference string            // words from the reference alone
	Metadata  map[string]string // pairs that must be present exactly
	Account   Account           // pays or is paid in some part
	// Owner limits the search to what that owner may see, as for a token with an owner.
	Owner string
	// Hold is the id or key of a hold, and selects its captures. SearchHolds does not accept it.
	Hold string
	// RefundOf is the id or key of a payment, and selects its refunds. It cannot be combined with Text,
	// Reference or Hold, and SearchHolds does not accept it. If the id is ambiguous, Account chooses
	// the payment by its payer.
	RefundOf string
	From, To time.Time // the period in which it committed; To is excluded
	// EffectiveFrom and EffectiveTo are the first and the last day on which a payment counts, as in
	// Period. SearchHolds does not accept them.
	EffectiveFrom, EffectiveTo string
	Limit                      int // per page, up to MaxSearchLimit; 0 means DefaultSearchLimit
	// Cursor is the Next of the previous page. It keeps that page's filters, unless they are set again.
	Cursor string
	// Declined finds the transfers or holds that a cluster refused, instead of those that it accepted.
	// Account and Owner then select payers only: accounts that would have paid more than they received.
	// It cannot be combined with Hold, RefundOf or effective dates.
	Declined bool
	// Actor must equal the actor's By or Via. It cannot be combined with Owner, which hides actors.
	Actor string
	// Amount must equal a part that the caller may see, or what the payers of those parts pay in net.
	// A hold matches with the amount that it had when it was placed. Zero means any amount.
	//
	// Amounts are not indexed, so Amount needs Account, Owner, From or EffectiveFrom, and pages can be
	// empty before the last one.
	Amount Amount
	// Currency is that of Amount and Net. A customer's Account implies it, and so does an Owner
	// whose accounts all have the same one.
	Currency Currency
	// Net must equal what Account gains or loses in Currency, as on its statement but without the
	// sign. Without Account, it is what Owner's accounts gain or lose together. It needs one of the
	// two, and only the parts that the caller may see count. A hold or a declined transfer matches
	// as if it had been paid in full. Zero means any amount. Like Amount, it is not indexed.
	Net Amount
	// AllowPartial accepts a page that may lack payments, as its Coverage says. A cursor does not
	// keep it.
	AllowPartial bool
}

// SearchPage is a page of payments, newest first.
type SearchPage struct {
	Transfers []FoundTransfer
	// Next is the cursor of the next page, or "" on the last one. A short page may not be the last.
	Next string
	Coverage
}

// HoldSearchPage is a page of holds, newest first.
type HoldSearchPage struct {
	Holds []HoldInfo
	Next  string // as in SearchPage
	Coverage
}

// Search finds committed and in-doubt payments on all clusters. Following Next returns each of them
// once. Erased text is not found, and refused payments only with Declined.
//
// If a cluster is silent or behind at the client's deadline, Search returns the page that it has,
// which names that cluster, together with ErrUnavailable. With q.AllowPartial it returns such a page
// without an error, and waits only two seconds for a silent cluster.
//
// Other errors: ErrClosed, ErrNoHold; ErrNoPayment and ErrPaymentAmbiguous for RefundOf; ErrUnavailable
// if no cluster responds, or if Owner's cluster does not; a usage error for an invalid query or
// cursor; those of SearchCurrency for Amount and Net.
func (c *Client) Search(ctx context.Context, q SearchQuery) (SearchPage, error) {
	found, err := c.search(ctx, q, false)
	if err != nil {
		return SearchPage{}, err
	}
	// Clusters list payments in the order of their votes, and concurrent ones may commit in another.
	slices.SortStableFunc(found.hits, func(a, b serverapi.SearchHit) int { return cmp.Compare(b.DateNs(), a.DateNs()) })
	page := SearchPage{Next: found.next, Coverage: found.Coverage}
	page.Transfers = slices.Grow(page.Transfers, len(found.hits))
	for i := range found.hits {
		t := foundHitOf(&found.hits[i])
		t.Actor = found.viewer.VisibleActor(t.Actor)
		page.Transfers = append(page.Transfers, t)
	}
	return page, page.check(ctx, q.AllowPartial)
}

// SearchHolds is Search for holds, whether they are active or have ended. From and To refer to the
// time when a hold was placed or declined.
func (c *Client) SearchHolds(ctx context.Context, q SearchQuery) (HoldSearchPage, error) {
	found, err := c.search(ctx, q, true)
	if err != nil {
		return HoldSearchPage{}, err
	}
	page := HoldSearchPage{Next: found.next, Coverage: found.Coverage}
	for _, h := range found.hits {
		info := h.HoldInfo
		info.Actor, info.EndActor = found.viewer.VisibleActor(info.Actor), found.viewer.VisibleActor(info.EndActor)
		page.Holds = append(page.Holds, info)
	}
	return page, page.check(ctx, q.AllowPartial)
}
