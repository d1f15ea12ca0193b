package bank

import (
	"context"
	"math/big"
	"slices"

	"raftbank/client"
	"raftbank/internal/core/shard"
)

// Shop has the payments of the caller's owner as a shop sees them. Its sums add up the lines of its
// lists, so the two cannot disagree.
type Shop struct {
	bank *Bank
	who  Caller
}

// Shop returns the lists and sums of a caller that has an owner.
func (b *Bank) Shop(who Caller) Shop { return Shop{b, who} }

// ShopList is one of a shop's lists.
type ShopList string

// The lists. Each part of a transfer counts in either ShopPayments or ShopPayouts.
const (
	// ShopPayments has all that the shop earns or spends, refunds included.
	ShopPayments ShopList = "payments"
	// ShopPayouts has what the shop sends out of the bank, and the refunds that return it.
	ShopPayouts ShopList = "payouts"
	// ShopRefunds has the refunds among ShopPayments.
	ShopRefunds ShopList = "refunds"
)

// ShopLine is what a transfer adds to a list in one currency. Amounts are minor units.
type ShopLine struct {
	Payment  Payment         `json:"transfer"`
	Currency client.Currency `json:"currency,omitempty"`
	Gross    string          `json:"gross"` // Net without Fees
	// Fees is what the shop pays to fee accounts, or passes on to other company accounts out of a sale,
	// such as VAT. It is negative unless a refund returns them.
	Fees string `json:"fees"`
	// Net is what the shop has earned, or in ShopPayouts what it has paid out. Money that moves between
	// its own accounts, also through an exchange, counts as zero.
	Net string `json:"net"`
}

// ShopQuery selects a page of a list. Limit counts the shop's transfers in all lists, so a page can
// be short or empty before the last one.
type ShopQuery struct {
	List         ShopList
	Limit        int
	Cursor       string
	AllowPartial bool
}

// List returns a page of a list, newest first. Errors: those of Bank.Search and of reading the chart.
func (s Shop) List(ctx context.Context, q ShopQuery) (Found[ShopLine], error) {
	roles, err := s.roles(ctx)
	if err != nil {
		return Found[ShopLine]{}, err
	}
	found, err := s.search(ctx, client.SearchQuery{Limit: q.Limit, Cursor: q.Cursor, AllowPartial: q.AllowPartial})
	page := Found[ShopLine]{Items: []ShopLine{}, Next: found.Next, Coverage: found.Coverage}
	if err != nil {
		return page, err
	}
	if err := s.bank.Sums(s.who).Summarize(ctx, found.Items); err != nil {
		return page, err
	}
	for i := range found.Items {
		page.Items = append(page.Items, roles.lines(q.List, &found.Items[i])...)
	}
	return page, nil
}

// search returns a page in which every account of the shop has its name.
func (s Shop) search(ctx context.Context, q client.SearchQuery) (Found[Payment], error) {
	found, err := s.bank.Search(ctx, s.who, Search{SearchQuery: q})
	unnamed := func(p Payment) bool { return ownAccounts(s.who.Owner, p.Parts) == nil }
	if err == nil && slices.ContainsFunc(found.Items, unnamed) {
		err = &client.Error{Code: client.CodeUnavailable, Phase: "read", Message: "the names of your accounts cannot be read at the moment"}
	}
	return found, err
}

// shopRoles says what the company's accounts mean to one shop.
type shopRoles struct {
	owner   string
	fees    []string // @fees and the revenue accounts
	payouts []string // through which money leaves the company
}

func (s Shop) roles(ctx context.Context) (shopRoles, error) {
	if err := s.who.need(rightRead); err != nil {
		return shopRoles{}, err
	}
	if s.who.Owner == "" {
		return shopRoles{}, &client.Error{Code: client.CodeUsage, Message: "only a token with an owner has a shop's lists and sums"}
	}
	chart, err := s.bank.client.Books().Chart(ctx)
	roles := shopRoles{owner: s.who.Owner}
	for _, a := range chart.Accounts {
		switch {
		case a.Account == client.Exchange:
		case a.Account == client.Fees, a.Type == client.Revenue && a.Account != client.World:
			roles.fees = append(roles.fees, a.Name)
		case a.Payout && !a.Refundable: // a refundable one is another shop's sales account
			roles.payouts = append(roles.payouts, a.Name)
		}
	}
	return roles, err
}

// lines returns the lines of a transfer in a list: one for each currency of its parts that count there.
func (r *shopRoles) lines(list ShopList, p *Payment) (lines []ShopLine) {
	isRefund := p.RefundOf != ""
	if list == ShopRefunds && !isRefund {
		return nil
	}
	parts := slices.DeleteFunc(slices.Clone(p.Parts), func(part Part) bool {
		payee := part.To
		if isRefund {
			payee = part.From
		}
		return slices.Contains(r.payouts, payee) != (list == ShopPayouts)
	})
	own := ownAccounts(r.owner, parts)
	if isExchange(parts) {
		own = append(own, exchangeName)
	}
	deducted := r.deductions(parts, isRefund)
	for _, part := range parts {
		if slices.ContainsFunc(lines, func(l ShopLine) bool { return l.Currency == part.Currency }) {
			continue
		}
		net := netChange(parts, part.Currency, own...)
		if list == ShopPayouts {
			net.Neg(net)
		}
		fees := netChange(deducted, part.Currency, own...)
		gross := new(big.Int).Sub(net, fees)
		lines = append(lines, ShopLine{Payment: *p, Currency: part.Currency, Gross: gross.String(), Fees: fees.String(), Net: net.String()})
	}
	return lines
}

// deductions returns the parts that count in ShopLine.Fees.
func (r *shopRoles) deductions(parts []Part, isRefund bool) (deducted []Part) {
	paid := parts
	if isRefund {
		paid = mirrored(parts)
	}
	isSale := slices.ContainsFunc(paid, func(p Part) bool { return shard.OwnerOf(p.From) != r.owner })
	for i, p := range paid {
		isFee := slices.Contains(r.fees, p.To) || slices.Contains(r.fees, p.From)
		isPassedOn := isSale && isCompany(p.To) && p.To != exchangeName
		if isFee || isPassedOn {
			deducted = append(deducted, parts[i])
		}
	}
	return deducted
}

// isExchange reports whether some parts have both sides of an exchange. A shop sees only one side if a
// customer pays it in another currency.
func isExchange(parts []Part) bool {
	sells := slices.ContainsFunc(parts, func(p Part) bool { return p.To == exchangeName })
	buys := slices.ContainsFunc(parts, func(p Part) bool { return p.From == exchangeName })
	return sells && buys
}
