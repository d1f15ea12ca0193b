package client

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"raftbank/internal/client/netting"
	"raftbank/internal/serverapi"
)

// Amounts have no index, and servers do not know the filters on them. The client reads the hits of
// the other filters and compares what the caller may see of each.

// amountHitsAtOnce is the least number of hits that a search by amount requests from a cluster. Most
// of them do not match, so a small page would otherwise take a request for every few payments.
const amountHitsAtOnce = 256

// SearchCurrency returns the currency in which a search would compare an amount, so that a program can
// convert a decimal to q.Amount or q.Net. That is q.Currency, or else the currency of q.Account if
// that is a customer's account, or else the only currency of q.Owner's accounts.
//
// Errors: ErrClosed, ErrNoAccount, ErrUnavailable; a usage error if no currency is given or implied,
// if it is unknown, or if the account has another one.
func (p private) SearchCurrency(ctx context.Context, q SearchQuery) (currency Currency, err error) {
	var kept searchCursor
	if q.Cursor != "" {
		if kept, err = parseSearchCursor(q.Cursor); err != nil {
			return "", err
		}
	}
	account := cmp.Or(q.Account, Account(kept.Filters.Account))
	return p.c.amountCurrency(ctx, cmp.Or(q.Currency, kept.Currency), account, cmp.Or(q.Owner, kept.Owner))
}

// amountCurrency is SearchCurrency for filters that include those of the cursor.
func (c *Client) amountCurrency(ctx context.Context, given Currency, account Account, owner string) (Currency, error) {
	if err := c.checkCurrency(ctx, given); err != nil {
		return "", err
	}
	implies, err := c.impliesCurrency(ctx, account, owner)
	switch {
	case err != nil:
		return "", err
	case implies:
		return c.accountCurrency(ctx, given, account)
	case given != "":
		return given, nil
	case owner != "":
		return c.ownerCurrency(ctx, owner)
	}
	return "", badQuery("a search by amount needs a currency: give one, or select a customer's account")
}

// checkCurrency refuses a code that the bank does not know, for which a search would find nothing.
func (c *Client) checkCurrency(ctx context.Context, code Currency) error {
	if _, standard := code.Digits(); standard || code == "" {
		return nil
	}
	if _, err := ParseCurrency(string(code)); err != nil {
		return err
	}
	_, err := c.DecimalPlaces(ctx, code)
	if errors.Is(err, ErrRefused) { // the query is invalid; no payment was refused
		return badQuery("%v", err)
	}
	return err
}

// impliesCurrency reports whether a search takes its currency from its account. A company account has
// several, and an owner must learn nothing about the accounts of others.
func (c *Client) impliesCurrency(ctx context.Context, account Account, owner string) (bool, error) {
	if account == 0 || account.OfBank() {
		return false, nil
	}
	own, err := c.viewer(owner).Owns(ctx, account)
	if errors.Is(err, ErrNoAccount) {
		return false, nil
	}
	return own, err
}

// accountCurrency returns the currency of a customer's account, unless another one is given.
func (c *Client) accountCurrency(ctx context.Context, given Currency, account Account) (Currency, error) {
	info, err := c.infoOf(ctx, account)
	if err != nil {
		return "", err
	}
	currency := Currency(info.Currency)
	if given != "" && given != currency {
		return "", badQuery("the amount is in %s, but the account is in %s: omit the currency, or select another account",
			given, cmp.Or(currency, "the bank's unnamed currency"))
	}
	return currency, nil
}

// ownerCurrency returns the currency that all accounts of an owner have.
func (c *Client) ownerCurrency(ctx context.Context, owner string) (Currency, error) {
	const needed = "a search by amount needs a currency, because "
	infos, err := c.ownerInfos(ctx, owner, serverapi.MaxSearchAccounts)
	switch {
	case err != nil:
		return "", err
	case len(infos) == 0:
		return "", badQuery(needed+"the owner %s has no accounts", owner)
	case len(infos) > serverapi.MaxSearchAccounts:
		return "", badQuery(needed+"the owner %s has more than %d accounts", owner, serverapi.MaxSearchAccounts)
	case slices.ContainsFunc(infos, func(a AccountInfo) bool { return a.Currency != infos[0].Currency }):
		return "", badQuery(needed+"the owner %s has accounts in several currencies", owner)
	}
	return Currency(infos[0].Currency), nil
}

// byAmount reports whether the search has a filter on amounts or on net amounts.
func (c *searchCursor) byAmount() bool { return !c.Amount.IsZero() || !c.Net.IsZero() }

// checkAmount returns a usage error for a search by amount that would read the whole bank's history,
// for a net amount without an account or an owner, and for a currency without an amount.
func (c *searchCursor) checkAmount() error {
	hasParty := c.Filters.Account != 0 || c.Owner != ""
	bounded := hasParty || c.Filters.FromNs != 0 || c.Filters.Days != nil && c.Filters.Days.From != 0
	switch {
	case !inRange(c.Amount) || !inRange(c.Net):
		return badQuery("invalid amount: %s", outOfRange)
	case !c.Net.IsZero() && !hasParty:
		return badQuery("a search by net amount needs the account or the owner whose balance changed by it")
	case !c.byAmount() && c.Currency != "":
		return badQuery("a search can select a currency only together with an amount")
	case !c.Amount.IsZero() && !bounded:
		return badQuery("a search by amount needs an account, an owner or the start of a period, because amounts are not indexed")
	}
	return nil
}

// matchesAmounts reports whether a payment or a hold passes the filters Amount and Net. parts must be
// only those that the caller may see, so that neither a result nor a cursor depends on the others.
// Errors: those of owns.
func (c *searchCursor) matchesAmounts(parts []Part, owns func(Account) (bool, error)) (bool, error) {
	if !c.matchesAmount(parts) {
		return false, nil
	}
	return c.matchesNet(parts, owns)
}

func (c *searchCursor) matchesAmount(parts []Part) bool {
	if c.Amount.IsZero() {
		return true
	}
	want := Money{Currency: c.Currency, Amount: c.Amount}
	matches := func(p Part) bool { return Money{Currency: p.Currency, Amount: p.Amount} == want }
	amount, currency := netting.Summary(appendNetted(nil, parts), Account.OfBank)
	return slices.ContainsFunc(parts, matches) || Money{Currency: currency, Amount: amount} == want
}
