package client

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

// operation appends the records of a transfer to op. It looks up the currencies that are not given.
func (c *Client) operation(ctx context.Context, op ledger.Operation, t *Transfer, kind ledger.Kind) (ledger.Operation, error) {
	if t.plain() {
		return append(op, c.recordOf(t, kind)), nil
	}
	text, err := t.Note.text()
	if err != nil {
		return nil, err
	}
	terms, err := t.terms()
	if err != nil {
		return nil, err
	}
	if len(t.And) >= ledger.MaxParts {
		return nil, &Error{Code: CodeUsage, Phase: "route", Message: fmt.Sprintf("the transfer has %d parts; the limit is %d", len(t.And)+1, ledger.MaxParts)}
	}
	if t.Currency, err = c.currencyOf(ctx, t.Currency, t.From, t.To); err != nil {
		return nil, err
	}
	if err := c.checkCurrencyGiven(t.Currency, t.From, t.To); err != nil {
		return nil, err
	}
	first := ledger.Transfer{
		ID: ledger.TransferID(t.ID), Debit: shard.Account(t.From), Credit: shard.Account(t.To), Amount: ledger.Amount(t.Amount),
		UserData: t.UserData, Code: t.Code, Currency: shard.CurrencyOf(t.Currency), Kind: kind, All: t.All, UpTo: t.upTo, Terms: terms,
	}
	op = slices.Grow(op, 1+len(t.And)+min(len(text), usualTextRecords))
	op = append(op, first.Record())
	for i := range t.And {
		p := &t.And[i]
		currency, err := c.currencyOf(ctx, p.Currency, p.From, p.To)
		if err == nil {
			err = c.checkCurrencyGiven(currency, p.From, p.To)
		}
		if err != nil {
			return nil, err
		}
		op = append(op, ledger.Transfer{
			ID: ledger.TransferID(t.ID), Debit: shard.Account(p.From), Credit: shard.Account(p.To), Amount: ledger.Amount(p.Amount), Currency: shard.CurrencyOf(currency),
			Terms: terms,
		}.Record())
	}
	op = ledger.Link(op...).WithText(text)
	if len(t.Conditions) > 0 {
		return t.withConditions(ctx, c, op)
	}
	return op, nil
}

// CurrencyOf returns the currency of the first customer account among its arguments, or that of the
// founding accounts if there is none.
//
// Errors: ErrClosed; *Error, unavailable.
func (c *Client) CurrencyOf(ctx context.Context, accounts ...Account) (Currency, error) {
	return c.currencyOf(ctx, "", accounts...)
}

// currencyOf returns the given currency, or CurrencyOf the accounts if it is empty.
func (c *Client) currencyOf(ctx context.Context, given Currency, accounts ...Account) (Currency, error) {
	if given != "" {
		return given, nil
	}
	for _, a := range accounts {
		n := shard.Account(a)
		if n.OfBank() || a == 0 {
			continue
		}
		if n.Series() == 0 {
			break
		}
		info, err := c.infoOf(ctx, a)
		if errors.Is(err, ErrNoAccount) {
			break // its cluster refuses the transfer permanently, whatever the currency
		}
		return Currency(info.Currency), err
	}
	return Currency(c.topology.Currency.String()), nil
}

// plain reports whether a transfer is encoded as a single record, and needs no lookup before it is
// sent.
func (t *Transfer) plain() bool {
	return len(t.And) == 0 && len(t.Conditions) == 0 && !t.All && !t.upTo && !t.hasTerms() && t.Note.empty() &&
		(t.Currency != "" || shard.Account(t.From).Series() == 0 && shard.Account(t.To).Series() == 0 && (!t.From.OfBank() || !t.To.OfBank()))
}

// recordOf returns the record of a plain transfer.
func (c *Client) recordOf(t *Transfer, kind ledger.Kind) ledger.Record {
	currency := c.topology.Currency
	if t.Currency != "" {
		currency = shard.CurrencyOf(t.Currency)
	}
	return ledger.Transfer{
		ID: ledger.TransferID(t.ID), Debit: shard.Account(t.From), Credit: shard.Account(t.To), Amount: ledger.Amount(t.Amount),
		UserData: t.UserData, Code: t.Code, Currency: currency, Kind: kind,
	}.Record()
}

// transferOf converts records back to a transfer.
func transferOf(op ledger.Operation) Transfer {
	t := ledger.TransferOf(&op[0])
	out := Transfer{
		ID: ID(t.ID), From: Account(t.Debit), To: Account(t.Credit), Amount: Amount(t.Amount), UserData: op.UserData(), Code: t.Code,
		Currency: Currency(t.Currency.String()), All: t.All, EffectiveDate: dateOf(t.Terms.Day), Overdraw: t.Terms.Overdraw, Force: t.Terms.Force,
	}
	for i := range op.Parts()[1:] {
		p := ledger.TransferOf(&op[i+1])
		out.And = append(out.And, Part{From: Account(p.Debit), To: Account(p.Credit), Amount: Amount(p.Amount), Currency: Currency(p.Currency.String())})
	}
	out.Note = ParseNote(op.Text())
	out.Conditions = serverapi.ConditionsOf(op)
	return out
}
