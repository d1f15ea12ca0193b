package bank

import (
	"cmp"
	"context"
	"errors"
	"math/big"
	"strings"

	"raftbank/client"
)

// mayOrder returns a *ForbiddenError if the caller can make no payment at all.
func (c Caller) mayOrder() error {
	if c.PaysFrom != "" {
		return nil
	}
	return c.need(rightTransfer)
}

// limitedPayer checks the orders of a caller with PaysFrom. It has no right to pay, so an order
// that passes needs no other check of its payer.
type limitedPayer struct {
	bank *Bank
	who  Caller
}

// check returns a *ForbiddenError unless an order is within the caller's limits. It never reports a
// missing account, because that would use up the id of an order that may be forbidden.
func (l limitedPayer) check(ctx context.Context, o *Order) error {
	if len(o.Parts) != 1 || o.Parts[0].Amount.All {
		return l.only("transfers of one part with a stated amount")
	}
	part := &o.Parts[0]
	own, err := l.bank.find(ctx, l.who.PaysFrom)
	if isNoAccount(err) || isInvalid(err) {
		return l.only("from " + l.who.PaysFrom + ", and there is no such account")
	}
	from, fromErr := l.lookUp(ctx, part.From)
	to, toErr := l.lookUp(ctx, part.To)
	switch err := cmp.Or(err, fromErr, toErr); {
	case err != nil:
		return err
	case from != own:
		return l.only("from " + l.who.PaysFrom)
	case to.OfBank() || strings.HasPrefix(part.To, "@"):
		return l.only("customers, not company accounts")
	case l.who.UpTo == "":
		return nil
	}
	return l.checkAmount(ctx, part, from, to)
}

// lookUp returns an account, or 0 if it does not exist.
func (l limitedPayer) lookUp(ctx context.Context, text string) (client.Account, error) {
	account, err := l.bank.find(ctx, text)
	if isNoAccount(err) {
		return 0, nil
	}
	return account, err
}

// checkAmount compares a part with UpTo. to is 0 if the payee does not exist. A part that passes gets
// the limit's currency, so the ledger refuses it if that payee is opened in another one meanwhile.
func (l limitedPayer) checkAmount(ctx context.Context, part *Part, from, to client.Account) error {
	tooMuch := l.only("up to " + l.who.UpTo + " at a time")
	number, code, _ := strings.Cut(l.who.UpTo, " ")
	limit, valid := new(big.Rat).SetString(number)
	currency := client.Currency(code)
	if !valid || part.Currency != "" && !strings.EqualFold(string(part.Currency), code) {
		return tooMuch
	}
	if !from.OfBank() || to != 0 {
		actual, err := l.bank.client.CurrencyOf(ctx, from, cmp.Or(to, from))
		if err != nil && !isNoAccount(err) {
			return err
		}
		if err == nil && actual != currency {
			return tooMuch
		}
	}
	places, err := l.bank.client.DecimalPlaces(ctx, currency)
	if errors.Is(err, client.ErrRefused) { // the bank has no such currency
		return tooMuch
	}
	if err != nil {
		return err
	}
	amount, err := part.Amount.in(currency)
	if err != nil {
		return err
	}
	unit := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(places)), nil)
	if new(big.Rat).SetFrac(amount.Big(), unit).Cmp(limit) > 0 {
		return tooMuch
	}
	part.Currency = currency
	return nil
}

func (l limitedPayer) only(what string) error {
	return forbidden("token %s can pay only %s", l.who.Name, what)
}
