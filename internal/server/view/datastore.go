package view

import (
	"fmt"
	"slices"
	"sort"
	"strconv"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// rowsPerItem is about how many consecutive rows take as long as an item of a Scan.
const rowsPerItem = 64

// Datastore returns the newest history rows that match q, up to the limits of one request, or a scan
// for them. If there may be more, Next is the value of q.Before for the following page.
func (v *View) Datastore(q *serverapi.DatastoreQuery) (any, error) {
	account, err := parseAccount(q.Account)
	if err != nil {
		return nil, err
	}
	if q.ID != "" {
		id, err := ledger.ParseTransferID(q.ID)
		if err != nil {
			return nil, err
		}
		return v.prefetching(func(p *ledger.Prefetch) { p.ID(id) }, func(v *View) (any, error) {
			return v.newDatastorePage(q, account).ofTransfer(v.State, id), nil
		})
	}
	page := v.newDatastorePage(q, account)
	erasures := v.State.WatchErasures()
	return &Scan{Items: MaxScanned/rowsPerItem + page.limit, Run: page.read, Answer: func(*View) (any, error) {
		return page.without(erasures), nil
	}}, nil
}

// datastorePage builds the answer to a serverapi.DatastoreQuery.
type datastorePage struct {
	*serverapi.ServerDatastore
	account   shard.Account // 0: any
	fromIndex uint64
	hi        uint64 // the rows asked for are below this position
	limit     int
	body      encoded // set by read
}

func (v *View) newDatastorePage(q *serverapi.DatastoreQuery, account shard.Account) *datastorePage {
	s := v.State.Shard()
	d := &datastorePage{account: account, fromIndex: q.From, hi: v.State.RowCount(), limit: q.Limit}
	d.ServerDatastore = &serverapi.ServerDatastore{Server: int(v.Server), Shard: int(s), Cluster: s.String(), Up: true, Entries: []serverapi.Entry{}}
	if d.limit <= 0 || d.limit > MaxRows {
		d.limit = MaxRows
	}
	if q.Before > 0 {
		d.hi = min(d.hi, q.Before)
	}
	return d
}

// ofTransfer returns the page with the rows of one transfer.
func (d *datastorePage) ofTransfer(s *ledger.State, id ledger.TransferID) *serverapi.ServerDatastore {
	for _, row := range slices.Backward(s.RowsOf(id)) {
		if row.Index >= d.fromIndex && row.Position < d.hi {
			d.addRow(s, &row)
		}
	}
	slices.Reverse(d.Entries)
	return d.ServerDatastore
}

// read fills and encodes the page.
func (d *datastorePage) read(a *ledger.Archive) {
	// The rows asked for are [lo, hi) of the history, which is in index order.
	hi := d.hi
	lo := uint64(sort.Search(int(hi), func(i int) bool { return d.fromIndex == 0 || a.Rows(uint64(i), 1)[0].Index >= d.fromIndex }))
	switch {
	case d.account != 0:
		d.findAccountRows(a, lo)
	case hi > lo:
		// Without a filter, the older rows can be counted without reading them.
		from := hi - min(hi-lo, uint64(d.limit))
		rows := a.Rows(from, int(hi-from))
		for i := len(rows) - 1; i >= 0; i-- {
			a.Pause()
			d.addRow(a, &rows[i])
		}
		d.Total, d.FirstIndex = hi-lo, a.Rows(lo, 1)[0].Index
		if from > lo {
			d.Truncated, d.Next = from-lo, from
		}
	}
	slices.Reverse(d.Entries)
	d.body = Encode(d.ServerDatastore)
}

// without returns the page that read has filled, without the text that has been erased meanwhile.
func (d *datastorePage) without(erasures *ledger.ErasureWatch) any {
	erased := slices.Sorted(erasures.Rows)
	if len(erased) == 0 {
		return d.body
	}
	for i := range d.Entries {
		if _, found := slices.BinarySearch(erased, d.Entries[i].Row); found {
			d.Entries[i].Text = ""
		}
	}
	return d.ServerDatastore
}

// findAccountRows adds the rows in [lo, d.hi) that touch the account, newest first. It stops
// after d.limit matches or MaxScanned rows, and then sets d.Next.
func (d *datastorePage) findAccountRows(a *ledger.Archive, lo uint64) {
	stop := d.hi - min(d.hi-lo, MaxScanned)
	const page = 1024
	for end := d.hi; end > stop; {
		from := end - min(end-stop, page)
		rows := a.Rows(from, int(end-from))
		for i := len(rows) - 1; i >= 0; i-- {
			a.Pause()
			if len(d.Entries) == d.limit {
				d.Next = rows[i].Position + 1
				return
			}
			d.addRow(a, &rows[i])
		}
		end = from
	}
	if stop > lo {
		d.Next = stop
	}
}

// addRow adds a row if it touches the account, or if that is 0.
func (d *datastorePage) addRow(history entrySource, row *ledger.Row) {
	if d.account == 0 || row.Record.Touches(d.account) {
		d.Total++
		d.FirstIndex = row.Index
		d.Entries = append(d.Entries, entryAt(history, row))
	}
}

func parseAccount(text string) (shard.Account, error) {
	if text == "" {
		return 0, nil
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil || n == 0 {
		return 0, fmt.Errorf("account %q is not a positive number", text)
	}
	return shard.Account(n), nil
}

// Rows returns a scan for rows of the history in their stored form, which is the same on every
// replica.
func (v *View) Rows(m query.RowsArgs) (any, error) {
	first, err := strconv.ParseUint(m.Cursor, 10, 64)
	if err != nil {
		return nil, fmt.Errorf("invalid row number %q", m.Cursor)
	}
	n := min(uint64(m.Limit), MaxRawRows, v.State.RowCount()-min(first, v.State.RowCount()))
	if n == 0 {
		return encoded(nil), nil
	}
	erasures := v.State.WatchErasures()
	var raw []byte
	return &Scan{
		Items: 1 + int(n)/rowsPerItem,
		Run:   func(a *ledger.Archive) { raw = a.Raw(nil, first, int(n)) },
		Answer: func(*View) (any, error) {
			for position := range erasures.Rows {
				if position >= first && position < first+n {
					ledger.EraseRow(raw[(position-first)*ledger.RowSize:])
				}
			}
			return encoded(raw), nil
		},
	}, nil
}
