package audit

import (
	"slices"

	"raftbank/api"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi/opsapi"
)

// A bank that was created with --empty has one hidden account, the placeholder, on each founding
// cluster. Reports do not count the placeholders, and leave out a total in the unnamed currency
// that has neither accounts nor money. The totals are verified before anything is hidden.

// hideInAudit removes the placeholders from an audit.
func hideInAudit(t *shard.Topology, a *api.Audit) {
	if !t.Empty() {
		return
	}
	inUse := false
	for i := range a.Shards {
		s := &a.Shards[i]
		if _, ok := t.Placeholder(shard.ID(s.Shard)); ok {
			a.Accounts, s.Accounts = a.Accounts-1, s.Accounts-1
			if founding := t.Currency.String(); s.AccountsByCurrency[founding] > 0 {
				s.AccountsByCurrency[founding]--
			}
		}
		if s.AccountsByCurrency[""] == 0 {
			s.Totals = withoutUnused(s.Totals)
		}
		if hasUnnamed(s.Totals) {
			inUse = true
		} else {
			delete(s.AccountsByCurrency, "")
		}
	}
	if !inUse {
		a.Totals = withoutUnused(a.Totals)
	}
}

// Shown returns the totals that a report of the bank shows.
func Shown(t *shard.Topology, totals []api.Total) []api.Total {
	if t.Empty() {
		return withoutUnused(totals)
	}
	return totals
}

// hideInCheck removes the placeholders from a conservation check.
func hideInCheck(t *shard.Topology, c *opsapi.Check) {
	if !t.Empty() {
		return
	}
	inUse := false
	for i := range c.Shards {
		s := &c.Shards[i]
		s.Totals = withoutUnused(s.Totals)
		inUse = inUse || hasUnnamed(s.Totals)
		for j := range s.Servers {
			s.Servers[j].Totals = withoutUnused(s.Servers[j].Totals)
		}
	}
	if !inUse {
		c.Totals = withoutUnused(c.Totals)
	}
}

func hasUnnamed(totals []api.Total) bool {
	return slices.ContainsFunc(totals, func(t api.Total) bool { return t.Currency == "" })
}

// withoutUnused returns a copy without the unnamed currency, if all its sums are zero.
func withoutUnused(totals []api.Total) []api.Total {
	return slices.DeleteFunc(slices.Clone(totals), func(t api.Total) bool {
		return t.Currency == "" && !slices.ContainsFunc([]string{t.Customers, t.Bank, t.In, t.Out}, func(n string) bool { return n != "" && n != "0" })
	})
}

// hideInPastAudit removes the placeholders of an empty bank from the counts, and the unnamed currency
// from the totals if it then has neither accounts nor money.
func hideInPastAudit(t *shard.Topology, a *api.PastAudit) {
	if !t.Empty() {
		return
	}
	without := func(totals []api.PastTotal, placeholders int64) []api.PastTotal {
		for i := range totals {
			if totals[i].Currency == t.Currency.String() {
				totals[i].Accounts -= placeholders
			}
		}
		return slices.DeleteFunc(totals, func(x api.PastTotal) bool {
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
