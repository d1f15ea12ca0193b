package client

import (
	"context"
	"iter"

	"raftbank/internal/core/ledger"
)

// TypeTotals has an amount in minor units for each type that company accounts have at present.
type TypeTotals struct {
	Asset        string `json:"asset" doc:"For assets, such as @world or a real bank account."`
	Liability    string `json:"liability" doc:"For liabilities, such as tax or a card scheme."`
	Equity       string `json:"equity" doc:"For equity accounts."`
	Revenue      string `json:"revenue" doc:"For revenue accounts, such as @fees."`
	Expense      string `json:"expense" doc:"For expense accounts."`
	Unclassified string `json:"unclassified" doc:"For accounts without a type."`
}

// amounts returns the fields in typeOrder.
func (t *TypeTotals) amounts() []*string {
	return []*string{&t.Asset, &t.Liability, &t.Equity, &t.Revenue, &t.Expense, &t.Unclassified}
}

// All yields each type with its amount, in the order of the fields. A zero TypeTotals yields nothing.
func (t TypeTotals) All() iter.Seq2[AccountType, string] {
	return func(yield func(AccountType, string) bool) {
		for i, amount := range t.amounts() {
			if *amount != "" && !yield(typeOrder[i], *amount) {
				return
			}
		}
	}
}

func (t *TypeTotals) add(byName map[string]string) {
	for i, amount := range t.amounts() {
		*amount = plus(*amount, byName[string(typeOrder[i])])
	}
}

// AccountTypes returns the types of the company accounts, by name. Unlike Chart it uses a cache, so
// a change can take five seconds to show. Errors: as those of Chart.
func (p private) AccountTypes(ctx context.Context) (map[string]AccountType, error) {
	c, err := p.c.Books().cached(ctx, func(*ledger.Chart) bool { return true })
	if err != nil {
		return nil, err
	}
	types := make(map[string]AccountType, len(c.Chart.Accounts))
	for _, a := range c.Chart.Accounts {
		types[a.Name] = AccountType(a.Type.String())
	}
	return types, nil
}

// types returns the present types for a serverapi.TotalsQuery, so that all clusters use the same
// ones.
func (b Books) types(ctx context.Context) (types []byte, err error) {
	c, err := b.current(ctx, 0)
	if err != nil {
		return nil, err
	}
	for _, a := range c.Chart.Accounts {
		types = append(types, byte(a.Type))
	}
	return types, nil
}
