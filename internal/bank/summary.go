package bank

import (
	"context"
	"math/big"
	"slices"
	"strings"

	"raftbank/client"
	"raftbank/internal/client/netting"
	"raftbank/internal/core/shard"
)

// Summary says who paid how much. It is made of the parts that the caller sees, so it reveals
// nothing about the others.
type Summary struct {
	Currency client.Currency `json:"currency,omitempty" doc:"The currency of the first part that counts. Parts in other currencies are left out."`
	Payers   []string        `json:"payers" nullable:"false" doc:"The accounts that pay more than they receive."`
	Amount   string          `json:"amount" pattern:"^(0|[1-9][0-9]*)$" doc:"What the payers pay in net, in minor units."`
	From     []string        `json:"from,omitempty" nullable:"false" doc:"The accounts that the console shows as paying. For a refund, they are the 'to' of the parts that go back."`
	To       []string        `json:"to,omitempty" nullable:"false" doc:"The accounts that the console shows as paid. It leaves out a company account to which a payee passes money on, as with a fee."`
	Owner    *OwnerShare     `json:"owner,omitempty" doc:"Only for a token with an owner. It is absent while the names of the accounts cannot be read."`
	Roles
}

// OwnerShare is how a payment changes the balances of one owner, in the currency of its Summary.
type OwnerShare struct {
	Gross string `json:"gross" pattern:"^-?(0|[1-9][0-9]*)$" doc:"What the owner receives minus what it pays, before fees."`
	Fees  string `json:"fees" pattern:"^-?(0|[1-9][0-9]*)$" doc:"What it receives from @fees minus what it pays to @fees."`
	Net   string `json:"net" pattern:"^-?(0|[1-9][0-9]*)$" doc:"The sum of gross and fees."`

	AllFees       string `json:"all_fees,omitempty" pattern:"^-?(0|[1-9][0-9]*)$" doc:"Like fees, but for all fee_accounts. It is absent if it equals fees."`
	BeforeAllFees string `json:"before_all_fees,omitempty" pattern:"^-?(0|[1-9][0-9]*)$" doc:"With all_fees: net minus all_fees."`
}

// Summarize sets the Summary of payments that a caller has read. Error: *ForbiddenError.
func (s Sums) Summarize(ctx context.Context, payments []Payment) error {
	if err := s.who.need(rightRead); err != nil {
		return err
	}
	roles := roleFinder{client: s.bank.client}
	for i := range payments {
		p := &payments[i]
		p.Summary = summarize(s.who, p, roles.of(ctx, p.Parts))
	}
	return nil
}

// PlainSummary returns the payment's summary without roles or an owner's share, which need a caller.
// It is nil if the payment has no parts.
func (p *Payment) PlainSummary() *Summary { return summarize(Caller{}, p, Roles{}) }

// summarize returns the summary of a stored payment, or nil if it has no parts.
func summarize(who Caller, p *Payment, roles Roles) *Summary {
	if len(p.Parts) == 0 {
		return nil
	}
	parts := countedParts(p.Parts, p.Parts)
	amount, currency := netting.Summary(netted(p.Parts), isCompany)
	s := &Summary{Currency: currency, Payers: payersOf(parts), Amount: amount.String(), Roles: roles}
	if p.RefundOf == "" {
		s.From, s.To = partiesOf(parts)
	} else {
		s.To, s.From = partiesOf(mirrored(parts))
	}
	if who.Owner != "" {
		s.Owner = ownerShare(who.Owner, parts, s.Currency, roles.FeeAccounts)
	}
	return s
}

func netted(parts []Part) []netting.Part[string] {
	out := make([]netting.Part[string], len(parts))
	for i, p := range parts {
		out[i] = netting.Part[string]{From: p.From, To: p.To, Amount: p.Amount.Units, Currency: p.Currency}
	}
	return out
}

// payersOf returns the accounts that pay more than they receive, in the currency of the first part.
func payersOf(parts []Part) []string {
	payers := []string{}
	all := netted(parts)
	for _, p := range parts {
		if !netting.PaidBy(all, p.From, parts[0].Currency).IsZero() {
			payers = appendNew(payers, p.From)
		}
	}
	return payers
}

// partiesOf returns who pays whom in a payment. Neither list is empty.
func partiesOf(parts []Part) (from, to []string) {
	from = payersOf(parts)
	if len(from) == 0 { // the money goes round in a circle, or a refused transfer has no amount
		from = []string{parts[0].From}
	}
	for _, p := range parts {
		isPaid := slices.ContainsFunc(parts, func(other Part) bool { return other.To == p.From })
		passedOn := isCompany(p.To) && isPaid && !slices.Contains(from, p.From)
		exchanged := p.To == exchangeName && isExchange(parts)
		if !passedOn && !exchanged {
			to = appendNew(to, p.To)
		}
	}
	if len(to) == 0 {
		to = []string{parts[0].To}
	}
	return from, to
}

// mirrored returns the parts of a refund in the direction in which they were paid.
func mirrored(parts []Part) []Part {
	parts = slices.Clone(parts)
	for i, p := range parts {
		parts[i].From, parts[i].To = p.To, p.From
	}
	return parts
}

func appendNew(names []string, name string) []string {
	if slices.Contains(names, name) {
		return names
	}
	return append(names, name)
}

// exchangeName is the company account through which currencies are exchanged.
const exchangeName = "@fx"

func isCompany(name string) bool { return strings.HasPrefix(name, "@") }

// countedParts returns those parts of a payment, or of its refunds, that count as paid. What the
// company books between its own accounts beside a customer's payment does not.
func countedParts(parts, payment []Part) []Part {
	hasCustomer := func(p Part) bool { return !isCompany(p.From) || !isCompany(p.To) }
	if !slices.ContainsFunc(payment, hasCustomer) {
		return parts
	}
	return slices.DeleteFunc(slices.Clone(parts), func(p Part) bool { return !hasCustomer(p) })
}

// netChange returns what some accounts receive in a currency, minus what they pay.
func netChange(parts []Part, currency client.Currency, accounts ...string) *big.Int {
	change := new(big.Int)
	for _, p := range parts {
		if p.Currency == currency && slices.Contains(accounts, p.To) {
			change.Add(change, p.Amount.Units.Big())
		}
		if p.Currency == currency && slices.Contains(accounts, p.From) {
			change.Sub(change, p.Amount.Units.Big())
		}
	}
	return change
}

// ownAccounts returns nil if a part names none of the owner's accounts. An owner sees only its own
// parts, so the other accounts have numbers instead of names, and any sum would be wrong.
func ownAccounts(owner string, parts []Part) (own []string) {
	for _, p := range parts {
		sides := slices.DeleteFunc([]string{p.From, p.To}, func(name string) bool { return shard.OwnerOf(name) != owner })
		if len(sides) == 0 {
			return nil
		}
		own = append(own, sides...)
	}
	return own
}

// ownerShare returns nil if ownAccounts does.
func ownerShare(owner string, parts []Part, currency client.Currency, feeAccounts []string) *OwnerShare {
	own := ownAccounts(owner, parts)
	if own == nil {
		return nil
	}
	net := netChange(parts, currency, own...)
	fees := netChange(parts, currency, "@fees")
	fees.Neg(fees)
	share := &OwnerShare{Gross: new(big.Int).Sub(net, fees).String(), Fees: fees.String(), Net: net.String()}
	all := netChange(parts, currency, feeAccounts...)
	all.Neg(all)
	if all.Cmp(fees) != 0 {
		share.AllFees = all.String()
		share.BeforeAllFees = new(big.Int).Sub(net, all).String()
	}
	return share
}
