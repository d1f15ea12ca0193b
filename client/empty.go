package client

import (
	"slices"

	"raftbank/internal/core/shard"
)

// withoutHidden removes the placeholder accounts from a list. A bank that was created with --empty
// has one on each founding cluster, and does not show them.
func withoutHidden(t *shard.Topology, infos []AccountInfo) []AccountInfo {
	return slices.DeleteFunc(infos, func(a AccountInfo) bool {
		return t.Hides(shard.Account(a.Number()), shard.CurrencyOf(a.Currency), a.Balance)
	})
}

// checkCurrencyGiven returns a usage error for a part between two company accounts of an empty bank
// that has no currency. Neither account determines one, so the part would be in the unnamed
// currency.
func (c *Client) checkCurrencyGiven(currency Currency, from, to Account) error {
	if currency == "" && from.OfBank() && to.OfBank() && c.topology.Empty() {
		return &Error{Code: CodeUsage, Phase: "route", Message: "a transfer between two company accounts needs a currency, for example EUR"}
	}
	return nil
}

// hideInPastAudit removes the placeholders of an empty bank from the counts, and the unnamed currency
// from the totals if it then has neither accounts nor money.
func hideInPastAudit(t *shard.Topology, a *PastAudit) {
	if !t.Empty() {
		return
	}
	without := func(totals []PastTotal, placeholders int64) []PastTotal {
		for i := range totals {
			if totals[i].Currency == t.Currency.String() {
				totals[i].Accounts -= placeholders
			}
		}
		return slices.DeleteFunc(totals, func(x PastTotal) bool {
			return x.Currency == "" && x.Accounts == 0 && x.Customers == "0" && x.Bank == "0" && (x.InTransit == "" || x.InTransit == "0")
		})
	}
	var placeholders int64
	for i := range a.Shards {
		s, own := &a.Shards[i], int64(0)
		if _, ok := t.Placeholder(shard.ID(s.Shard)); ok {
			own = 1
		}
		s.Totals, placeholders = without(s.Totals, own), placeholders+own
	}
	a.Accounts, a.Totals = a.Accounts-placeholders, without(a.Totals, placeholders)
}
