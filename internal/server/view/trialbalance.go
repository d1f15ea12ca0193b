package view

import (
	"raftbank/internal/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// trialSums adds up the sides of payments by line of the trial balance.
type trialSums struct {
	places map[api.TrialKey]int // with the keys of groups instead of their names
	lines  []trialLine
	groups int
}

// trialLine has debits at index 0 and credits at index 1.
type trialLine struct {
	key            api.TrialKey
	before, during [2]ledger.Sum
}

func (t *trialSums) add(key api.TrialKey, during, debit bool, amount ledger.Amount) {
	at, ok := t.places[key]
	if !ok {
		at, t.places[key], t.lines = len(t.lines), len(t.lines), append(t.lines, trialLine{key: key})
		if key.Group != "" {
			t.groups++
		}
	}
	sums := &t.lines[at].before
	if during {
		sums = &t.lines[at].during
	}
	if debit {
		sums[0].Add(amount)
	} else {
		sums[1].Add(amount)
	}
}

// trialPage adds up the payments in the next budget rows. It reads only rows and names, which never
// change, so a period's result is the same whenever and wherever it is computed.
func trialPage(a *ledger.Archive, names *ledger.Names, q *api.ReportQuery, budget int) *api.TrialPage {
	t := trialSums{places: map[api.TrialKey]int{}}
	var sides []ledger.Side
	rows := ledger.RowRange{From: min(q.Row, q.End), To: min(min(q.Row, q.End)+uint64(budget), q.End)}
	a.Payments(rows, func(b *ledger.Booked) bool {
		day := q.DayOf(b)
		if q.After(b, day) {
			return true
		}
		sides = a.Sides(sides[:0], b)
		for _, side := range sides {
			key := api.TrialKey{Currency: side.Currency}
			if side.Amount.IsZero() { // founding accounts without money
				continue
			} else if side.Account.OfBank() {
				key.Account = side.Account
			} else {
				key.Group = q.Patterns.Key(names.Of(side.Account))
			}
			t.add(key, day >= q.From, side.Debit, side.Amount)
			if b.Untimed { // the other shards' sides cancel this once they count the transfer
				t.add(api.TrialKey{Currency: side.Currency}, day >= q.From, !side.Debit, side.Amount)
			}
		}
		return t.groups <= api.MaxGroups
	})
	page := &api.TrialPage{TooManyGroups: t.groups > api.MaxGroups}
	if page.TooManyGroups {
		return page
	}
	if rows.To < q.End {
		page.Next = rows.To
	}
	for i := range t.lines {
		l := &t.lines[i]
		if l.key.Group != "" {
			l.key.Group = shard.GroupName(l.key.Group)
		}
		opening := l.before[0].Big()
		page.Sums = append(page.Sums, api.TrialSum{
			TrialKey: l.key, Opening: opening.Sub(opening, l.before[1].Big()), Debits: l.during[0].Big(), Credits: l.during[1].Big(),
		})
	}
	return page
}
