package view

import (
	"cmp"
	"sort"

	"raftbank/internal/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// relatedRows is how many rows Related reads at once. A page ends when it has as many operations.
const relatedRows = 1024

// Related returns a scan for a page of the operations that an erasure covers.
func (v *View) Related(m *wire.QueryRequest) *Scan {
	var page *api.RelatedPage
	var err error
	budget := uint64(v.budget())
	return &Scan{
		Run:    func(a *ledger.Archive) { page, err = findRelated(a, m.Text, budget) },
		Answer: func(*View) (any, error) { return page, err },
	}
}

func findRelated(a *ledger.Archive, query string, budget uint64) (*api.RelatedPage, error) {
	q, err := Decode[api.RelatedQuery]([]byte(query))
	subjects := ledger.Subjects{Accounts: map[shard.Account]bool{}, Payments: map[ledger.TransferID]bool{}, Holds: map[ledger.HoldPlace]bool{}}
	for _, text := range q.Payments {
		id, invalid := ledger.ParseTransferID(text)
		subjects.Payments[id], err = true, cmp.Or(err, invalid)
	}
	if err != nil {
		return nil, err
	}
	for _, a := range append(q.Accounts, q.Account) {
		if a != 0 {
			subjects.Accounts[shard.Account(a)] = true
		}
	}
	for _, h := range q.Holds {
		subjects.Holds[ledger.HoldPlace{Payer: shard.Account(h[0]), Row: h[1]}] = true
	}
	first := min(q.From, a.Len())
	if q.SinceNs != 0 {
		var row ledger.Row
		first = uint64(sort.Search(int(first), func(i int) bool {
			a.Read(uint64(i), &row)
			return row.TimeNs >= q.SinceNs
		}))
	}
	page := &api.RelatedPage{Next: first, Rows: a.Len(), Accounts: len(q.Accounts)}
	var found []ledger.Related
	var rows []byte
	for page.Next < page.Rows && page.Next-first < budget && len(found) < relatedRows {
		rows = a.Raw(rows[:0], page.Next, int(min(relatedRows, page.Rows-page.Next)))
		from := page.Next
		found, page.Next = subjects.Find(found, rows, from)
		page.Next = max(page.Next, from+1) // the loop must end whatever the rows are
	}
	for _, r := range found {
		page.Found = append(page.Found, api.Related{
			ID: r.ID.String(), Row: r.Row, TimeNs: r.TimeNs, Payer: uint64(r.Payer), HasText: r.HasText, Leads: r.Leads,
		})
	}
	return page, nil
}
