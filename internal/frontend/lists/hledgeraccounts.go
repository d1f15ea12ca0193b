package lists

import (
	"slices"
	"strings"

	"raftbank/client"
)

// maxDeclared bounds the declarations that a journal remembers. hledger accepts repeated
// declarations.
const maxDeclared = 1 << 14

// hledgerAccounts gives the accounts of one journal their names in hledger.
type hledgerAccounts struct {
	taken    map[string]string // the company account that has each name
	declared map[string]bool
}

// newHledgerAccounts names the company's accounts in the order of their opening, so that the journals
// of different periods agree.
func newHledgerAccounts(company []client.CompanyAccount) hledgerAccounts {
	h := hledgerAccounts{taken: map[string]string{}, declared: map[string]bool{}}
	for _, a := range company {
		h.name(a.Name, a.Type)
	}
	return h
}

// name returns an account's name below the top-level account of its type. A first segment that
// repeats the type is left out. If the result is another account's, the name stays whole, with its @.
func (h hledgerAccounts) name(account string, t client.AccountType) string {
	own, isCompany := strings.CutPrefix(account, "@")
	roots := rootsOf(t)
	if !isCompany {
		return h.customerName(own, roots[0])
	}
	name := roots[0] + ":" + own
	if first, rest, nested := strings.Cut(own, ":"); nested && slices.Contains(roots, first) {
		name = roots[0] + ":" + rest
	}
	if h.taken[name] == "" {
		h.taken[name] = account
	}
	if h.taken[name] != account || strings.HasPrefix(name+":", "liabilities:customers:") {
		return roots[0] + ":" + account
	}
	return name
}

// customerName returns the name of a customer's account. A company account can have the usual one
// among the assets, but no name of theirs has a space.
func (h hledgerAccounts) customerName(account, root string) string {
	name := root + ":customers:" + account
	if root == "assets" && h.taken[name] != "" {
		return root + ":customer accounts:" + account
	}
	return name
}

// rootsOf returns the top-level account of a type, followed by other words for it.
func rootsOf(t client.AccountType) []string {
	switch t {
	case client.Asset:
		return []string{"assets", "asset"}
	case client.Liability:
		return []string{"liabilities", "liability"}
	case client.Equity:
		return []string{"equity"}
	case client.Revenue:
		return []string{"revenues", "revenue", "income"}
	case client.Expense:
		return []string{"expenses", "expense"}
	}
	return []string{"unclassified"}
}

// declare reports whether a name needs a directive, and notes that it has one.
func (h hledgerAccounts) declare(name string) bool {
	if h.declared[name] {
		return false
	}
	if len(h.declared) == maxDeclared {
		clear(h.declared)
	}
	h.declared[name] = true
	return true
}
