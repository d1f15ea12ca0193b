package bank

import (
	"context"
	"errors"
	"math/big"
	"slices"

	"raftbank/client"
)

// Sums adds up what one caller may see of several payments or accounts. Amounts are minor units.
type Sums struct {
	bank *Bank
	who  Caller
}

// Sums returns the sums that a caller may read.
func (b *Bank) Sums(who Caller) Sums { return Sums{b, who} }

// PaymentSums adds up committed payments and their committed refunds.
type PaymentSums struct {
	Currency client.Currency `json:"currency,omitempty"` // of the first payment's Summary
	Paid     string          `json:"paid"`               // by the payers, in net
	Refunded string          `json:"refunded"`           // to the payers, in net
	Captured string          `json:"captured"`           // the first parts, which a hold pays
	Shares   []Share         `json:"shares"`             // in order of first appearance
}

// Share is what one account has gained or lost in one currency.
type Share struct {
	Account  string            `json:"account"`
	Currency client.Currency   `json:"currency,omitempty"`
	Changes  map[string]string `json:"changes"` // by the key of each payment or refund
	Total    string            `json:"total"`
}

// OfPayments adds up a payment, or the captures of a hold. payer is the name of the hold's account.
// Without one, the payers are those of the first payment's Summary.
// Errors: those of gateway.ReadTransfer and of reading refunds; *ForbiddenError.
func (s Sums) OfPayments(ctx context.Context, ids []string, payer string) (PaymentSums, error) {
	if err := s.who.need(rightRead); err != nil {
		return PaymentSums{}, err
	}
	payments := make([]Payment, len(ids))
	for i, id := range ids {
		var err error
		if payments[i], err = s.readWithRefunds(ctx, id); err != nil {
			return PaymentSums{}, err
		}
	}
	return sumPayments(payments, payer), nil
}

// readWithRefunds fails if it cannot read the refunds, unlike Bank.Payment.
func (s Sums) readWithRefunds(ctx context.Context, id string) (Payment, error) {
	t, err := s.bank.gateway(s.who).ReadTransfer(ctx, id)
	if err != nil {
		return Payment{}, err
	}
	p := Payment{Key: t.Key, Status: t.Outcome, Parts: s.bank.namedParts(ctx, t.Parts)}
	if canHaveRefunds(t.Outcome, t.RefundOf) {
		p.Refunds, err = s.bank.refundsOf(ctx, s.who, t.Key, t.Parts)
	}
	if errors.Is(err, client.ErrNotRefundable) {
		return p, nil
	}
	return p, err
}

func sumPayments(payments []Payment, payer string) PaymentSums {
	var paid, refunded []Part
	var first *Summary
	byKey := map[client.ID][]Part{}
	captured := new(big.Int)
	for i := range payments {
		p := &payments[i]
		if p.Status != client.Committed || len(p.Parts) == 0 || byKey[p.Key] != nil {
			continue
		}
		if first == nil {
			first = p.PlainSummary()
		}
		byKey[p.Key] = p.Parts
		paid = append(paid, p.Parts...)
		captured.Add(captured, p.Parts[0].Amount.Units.Big())
		for _, r := range p.Refunds.Refunds {
			if r.Status == client.Committed {
				byKey[r.Key] = r.Parts
				refunded = append(refunded, r.Parts...)
			}
		}
	}
	if first == nil {
		first = &Summary{}
	}
	payers := first.Payers
	if payer != "" {
		payers = []string{payer}
	}
	change := netChange(countedParts(paid, paid), first.Currency, payers...)
	return PaymentSums{
		Currency: first.Currency,
		Paid:     change.Neg(change).String(),
		Refunded: netChange(countedParts(refunded, paid), first.Currency, payers...).String(),
		Captured: captured.String(),
		Shares:   sharesOf(slices.Concat(paid, refunded), byKey),
	}
}

// sharesOf returns the share of every account in all the parts, which byKey has by transfer.
func sharesOf(all []Part, byKey map[client.ID][]Part) []Share {
	shares := []Share{}
	for _, p := range all {
		for _, account := range []string{p.From, p.To} {
			if slices.ContainsFunc(shares, func(s Share) bool { return s.Account == account && s.Currency == p.Currency }) {
				continue
			}
			changes := map[string]string{}
			for key, parts := range byKey {
				if change := netChange(parts, p.Currency, account); change.Sign() != 0 {
					changes[key.String()] = change.String()
				}
			}
			shares = append(shares, Share{account, p.Currency, changes, netChange(all, p.Currency, account).String()})
		}
	}
	return shares
}

// Plus adds two signed amounts as package client writes them. An empty one is zero.
func Plus(a, b string) string { return new(big.Int).Add(signedAmount(a), signedAmount(b)).String() }

// Minus is like Plus, but subtracts b.
func Minus(a, b string) string { return new(big.Int).Sub(signedAmount(a), signedAmount(b)).String() }

func signedAmount(text string) *big.Int {
	if n, ok := new(big.Int).SetString(text, 10); ok {
		return n
	}
	return new(big.Int)
}
