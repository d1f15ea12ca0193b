package replica

import (
	"bytes"
	"encoding/binary"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
)

// Admin requests are limited in size, because parsing 80 KB of JSON takes as long as a thousand
// transfers.
func TestOversizedAdminRequestIsRefused(t *testing.T) {
	b := newBank(t).boot()
	long := append([]byte(`{"id":"`), bytes.Repeat([]byte("x"), 80<<10)...)
	r := b.ask(b.leader(1), &wire.AdminRequest{Kind: wire.AdminExplain, Body: long})
	require.Equal(t, wire.StatusBadRequest, r.Status)
	require.Contains(t, r.Text, "the limit is 4096")
}

// TestDatastoreIsPaged reads a history that is longer than one request may scan. The pages must
// return every row once, newest page first, and each must stay within the scan limit.
func TestDatastoreIsPaged(t *testing.T) {
	b := newBank(t).boot()
	const n = 2*view.MaxScanned + 100
	for sent := 0; sent < n; {
		m := &wire.TransferRequest{}
		for ; len(m.Records) < wire.MaxBatch && sent < n; sent++ {
			r := transfer{id: 0, from: 1, to: 2, amount: 1_000_000}.record() // refused, but it still writes a row
			if sent == 10 {
				r = transfer{id: 0, from: 7, to: 8, amount: 1_000_000}.record()
			}
			binary.BigEndian.PutUint64(r[:], uint64(sent+1))
			m.Records = append(m.Records, r)
		}
		b.ask(b.leader(1), m)
	}

	// count reads all pages, and checks that their rows descend.
	count := func(q serverapi.DatastoreQuery) (rows, pages int, first serverapi.ServerDatastore) {
		last := ^uint64(0)
		for {
			var d serverapi.ServerDatastore
			b.admin(b.leader(1), wire.AdminDatastore, q, &d)
			if pages++; pages == 1 {
				first = d
			}
			require.LessOrEqual(t, len(d.Entries), view.MaxRows)
			for i := len(d.Entries) - 1; i >= 0; i-- {
				require.Less(t, d.Entries[i].Row, last)
				last = d.Entries[i].Row
			}
			rows += len(d.Entries)
			if d.Next == 0 {
				return rows, pages, first
			}
			q.Before = d.Next
		}
	}

	// Without a filter, a page ends after MaxRows rows.
	rows, pages, first := count(serverapi.DatastoreQuery{})
	require.Equal(t, n+1, rows) // the extra row is GENESIS
	require.Equal(t, (n+1)/view.MaxRows+1, pages)
	require.Equal(t, uint64(n+1), first.Total)
	require.Equal(t, uint64(n+1-view.MaxRows), first.Truncated)

	// With a filter that matches one old row, a page ends after MaxScanned rows.
	rows, pages, first = count(serverapi.DatastoreQuery{Account: "7"})
	require.Equal(t, 1, rows)
	require.Equal(t, 3, pages)
	require.Empty(t, first.Entries)
	require.Equal(t, uint64(n+1-view.MaxScanned), first.Next)

	// A query by id needs only one page.
	var d serverapi.ServerDatastore
	id := ledger.TransferID{7: 3}
	b.admin(b.leader(1), wire.AdminDatastore, serverapi.DatastoreQuery{ID: id.String()}, &d)
	require.Equal(t, uint64(1), d.Total)
	require.Len(t, d.Entries, 1)
	require.Zero(t, d.Next)

	// A query from the next log index leaves out the first batch.
	index := d.Entries[0].Index
	b.admin(b.leader(1), wire.AdminDatastore, serverapi.DatastoreQuery{Limit: 1, From: index + 1}, &d)
	require.Equal(t, index+1, d.FirstIndex)
	require.Equal(t, uint64(n-wire.MaxBatch), d.Total)
	require.Equal(t, d.Total-1, d.Truncated)
}
