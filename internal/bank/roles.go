package bank

import (
	"context"
	"slices"

	"raftbank/client"
)

// Roles says what payments with some company accounts mean to a customer. It names only accounts
// that the same answer has, so an owner, which cannot read the chart, may see it.
type Roles struct {
	OutsideAccounts []string `json:"outside_accounts,omitempty" doc:"Those of its accounts from which top-ups come and to which payouts go: @world, and the asset accounts that the company has added."`
	FeeAccounts     []string `json:"fee_accounts,omitempty" doc:"Those of its accounts that receive fees: @fees, and the revenue accounts that the company has added."`
}

// roleFinder finds the roles for one answer. It reads the chart at most once, and not at all for
// the built-in accounts.
type roleFinder struct {
	client Client
	types  map[string]client.AccountType
	read   bool
}

// of returns the roles of the accounts of some parts.
func (f *roleFinder) of(ctx context.Context, parts []Part) (r Roles) {
	for i := range parts {
		f.add(ctx, &r, parts[i].From, parts[i].To)
	}
	return r
}

// ofStatement returns the roles of the accounts on a page.
func (f *roleFinder) ofStatement(ctx context.Context, s *Statement) (r Roles) {
	for i := range s.Entries {
		e := &s.Entries[i]
		f.add(ctx, &r, e.Counterparty, s.Name)
		for j := range e.Parts {
			f.add(ctx, &r, e.Parts[j].From, e.Parts[j].To)
		}
	}
	return r
}

// add adds the accounts that have a role to r, unless it has them already.
func (f *roleFinder) add(ctx context.Context, r *Roles, names ...string) {
	for _, name := range names {
		switch t := f.typeOf(ctx, name); {
		case t == client.Asset && !slices.Contains(r.OutsideAccounts, name):
			r.OutsideAccounts = append(r.OutsideAccounts, name)
		case t == client.Revenue && !slices.Contains(r.FeeAccounts, name):
			r.FeeAccounts = append(r.FeeAccounts, name)
		}
	}
}

// typeOf returns the type that decides an account's role, or "" if it has none.
func (f *roleFinder) typeOf(ctx context.Context, name string) client.AccountType {
	switch {
	case name == exchangeName || !isCompany(name):
		return ""
	case name == "@world":
		return client.Asset
	case name == "@fees":
		return client.Revenue
	case !f.read:
		f.types, _ = f.client.AccountTypes(ctx) // the payments must be reported all the same
		f.read = true
	}
	return f.types[name]
}
