package ledger

import (
	"slices"
	"sort"
	"strings"
)

// Ranking selects the named accounts with the lowest or the highest balances.
type Ranking struct {
	Prefix     string // of the names
	After      string // the name after which the slice begins
	Limit      int    // at least 1
	Descending bool   // the highest balances first
	// Keep selects the accounts to rank. They must all have the same currency.
	Keep func(*Account) bool
}

// Slice examines the next MaxAccountsScanned accounts in the order of their names, and returns those
// that rank first among them. Equal balances are sorted by name. next is the After of the following
// slice, or "" at the end.
func (r Ranking) Slice(s *State) (best []Named, next string) {
	slots, next := r.bestSlots(s)
	for _, slot := range slots {
		best = append(best, s.named(slot))
	}
	return best, next
}

func (r Ranking) bestSlots(s *State) (best []int, next string) {
	scanned := 0
	for name, slot := range s.accounts.NamesFrom(max(r.Prefix, r.After)) {
		switch {
		case !strings.HasPrefix(name, r.Prefix):
			return best, ""
		case name == r.After:
			continue
		case scanned == MaxAccountsScanned:
			return best, next
		}
		scanned++
		next = name
		a := &s.accounts.At(slot).Account
		if !r.Keep(a) {
			continue
		}
		// An account goes behind those with the same balance, which have lower names.
		beats := func(i int) bool { return r.before(a, &s.accounts.At(best[i]).Account) }
		if len(best) == r.Limit {
			if !beats(r.Limit - 1) {
				continue
			}
			best = best[:r.Limit-1]
		}
		best = slices.Insert(best, sort.Search(len(best), beats), slot)
	}
	return best, ""
}

// before reports whether the balance of a ranks strictly before that of b.
func (r Ranking) before(a, b *Account) bool {
	// Each account's debits are added to the other side, because an Amount cannot be negative.
	order := a.CreditsPosted.WideAdd(b.DebitsPosted).Cmp(b.CreditsPosted.WideAdd(a.DebitsPosted))
	if r.Descending {
		return order > 0
	}
	return order < 0
}
