package bank

import (
	"context"
	"errors"
	"strings"

	"raftbank/client"
	"raftbank/internal/core/shard"
)

// Condition requires an account's balance to be within bounds just before a payment. Package client
// checks how the conditions of a payment may be combined.
type Condition struct {
	_       struct{} `additionalProperties:"false"`
	Account string   `json:"account" maxLength:"64" example:"loan-7:fees" doc:"The name or number of a customer account."`
	Min     Bound    `json:"min,omitempty" maxLength:"40" example:"-500"`
	Max     Bound    `json:"max,omitempty" maxLength:"40" example:"-500"`
	// Decimal, unless it is nil, converts bounds that depend on the account's currency, as -12.50 does.
	// Its error is returned as it is.
	Decimal func(Bound, client.Currency) (Bound, error) `json:"-"`
}

// StoredCondition is a condition of a payment that the bank has recorded.
type StoredCondition struct {
	Account  string          `json:"account" doc:"The name or number of the account."`
	Min      Bound           `json:"min,omitempty"`
	Max      Bound           `json:"max,omitempty"`
	Currency client.Currency `json:"currency,omitempty"`
}

// Bound is a balance in minor units, which may be negative. The zero value is no bound.
type Bound string

// UnmarshalText implements encoding.TextUnmarshaler. It refuses an empty text, which would drop the
// bound unnoticed.
func (b *Bound) UnmarshalText(text []byte) error {
	digits := strings.TrimPrefix(string(text), "-")
	if digits == "" || strings.Trim(digits, "0123456789") != "" {
		return errors.New("not a whole number")
	}
	*b = Bound(text)
	return nil
}

// resolveConditions converts conditions, if the caller may state them. Their outcome reveals a
// balance, so the caller must be able to read each account.
func (b *Bank) resolveConditions(ctx context.Context, who Caller, named []Condition) ([]client.Condition, error) {
	if len(named) == 0 {
		return nil, nil
	}
	if !who.has(rightRead) {
		return nil, forbidden("token %s cannot read balances, so it cannot state conditions", who.Name)
	}
	// Names are checked before any lookup, so the answer does not tell which of them exist.
	for _, c := range named {
		if c.Account == "" {
			return nil, &client.Error{Code: client.CodeUsage, Phase: "route", Message: "a condition needs an account"}
		}
		if who.Owner != "" && shard.IsName(c.Account) && shard.OwnerOf(c.Account) != who.Owner {
			return nil, foreignCondition(who)
		}
	}
	conditions := make([]client.Condition, len(named))
	for i, c := range named {
		var err error
		conditions[i], err = b.resolveCondition(ctx, who, c)
		if isNoAccount(err) {
			return nil, missingConditionAccount(c.Account)
		}
		if err != nil {
			return nil, err
		}
	}
	return conditions, nil
}

func (b *Bank) resolveCondition(ctx context.Context, who Caller, c Condition) (client.Condition, error) {
	account, err := b.find(ctx, c.Account)
	if err != nil {
		return client.Condition{}, err
	}
	own, err := b.gateway(who).Owns(ctx, account)
	if err != nil && !isNoAccount(err) {
		return client.Condition{}, err
	}
	if !own {
		return client.Condition{}, foreignCondition(who)
	}
	return b.convertCondition(ctx, c, account)
}

func foreignCondition(who Caller) error {
	return forbidden("token %s can state conditions only on the accounts of %s", who.Name, who.Owner)
}

// missingConditionAccount does not advise opening the account, as the error of a lookup does. If the
// name is misspelled, the condition would then check an empty account instead of the intended one.
func missingConditionAccount(text string) error {
	err := missing(client.ReasonNoAccount, "a condition names account %.100s, which does not exist", text)
	err.Hint = "correct the condition"
	return err
}

func (b *Bank) convertCondition(ctx context.Context, c Condition, account client.Account) (client.Condition, error) {
	if c.Decimal != nil && !account.OfBank() { // the client refuses a company account
		currency, err := b.client.CurrencyOf(ctx, account)
		for _, bound := range []*Bound{&c.Min, &c.Max} {
			if err == nil && *bound != "" {
				*bound, err = c.Decimal(*bound, currency)
			}
		}
		if err != nil {
			return client.Condition{}, err
		}
	}
	return client.Condition{Account: account, Min: string(c.Min), Max: string(c.Max)}, nil
}

// namedConditions returns stored conditions with the names and currencies of their accounts.
func (b *Bank) namedConditions(ctx context.Context, conditions []client.Condition) (named []StoredCondition) {
	for _, c := range conditions {
		currency, _ := b.client.CurrencyOf(ctx, c.Account) // the payment may have been refused for a missing account
		named = append(named, StoredCondition{b.name(ctx, c.Account), Bound(c.Min), Bound(c.Max), currency})
	}
	return named
}
