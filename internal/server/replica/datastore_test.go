package replica

import (
	"bytes"
	"encoding/binary"
	"strings"
	"testing"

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
	if r := b.ask(b.leader(1), &wire.AdminRequest{Kind: wire.AdminExplain, Body: long}); r.Status != wire.StatusBadRequest || !strings.Contains(r.Text, "the limit is 4096") {
		t.Errorf("got %v %q, want StatusBadRequest that names the limit of 4096", r.Status, r.Text)
	}
}

// TestDatastoreIsPaged reads a history that is longer than one request may scan. The pages must
// return every row once, newest page first, and each must stay within the scan limit.
func TestDatastoreIsPaged(t *testing.T) {
	b := newBank(t).boot()
	const n = 2*view.MaxScanned + 100
	for sent := 0; sent < n; {
		m := &wire.TransferRequest{}
		for ; len(m.Records) < wire.MaxBatch && sent < n; sent++ {
			r := record(0, 1, 2, 1_000_000) // refused, but it still writes a row
			if sent == 10 {
				r = record(0, 7, 8, 1_000_000)
			}
			binary.BigEndian.PutUint64(r[:], uint64(sent+1))
			m.Records = append(m.Records, r)
		}
		b.ask(b.leader(1), m)
	}
	count := func(q serverapi.DatastoreQuery) (rows, pages int, first serverapi.ServerDatastore) {
		last := ^uint64(0)
		for {
			var d serverapi.ServerDatastore
			b.admin(b.leader(1), wire.AdminDatastore, q, &d)
			if pages++; pages == 1 {
				first = d
			}
			if len(d.Entries) > view.MaxRows {
				t.Fatalf("%d rows in one answer", len(d.Entries))
			}
			for i := len(d.Entries) - 1; i >= 0; i-- {
				if d.Entries[i].Row >= last {
					t.Fatalf("row %d after row %d", d.Entries[i].Row, last)
				}
				last = d.Entries[i].Row
			}
			rows += len(d.Entries)
			if d.Next == 0 {
				return rows, pages, first
			}
			q.Before = d.Next
		}
	}
	rows, pages, first := count(serverapi.DatastoreQuery{})
	if rows != n+1 || pages != (n+1)/view.MaxRows+1 || first.Total != n+1 || first.Truncated != n+1-view.MaxRows { // the extra row is GENESIS
		t.Errorf("%d rows in %d pages, %d in all, %d left out of the first", rows, pages, first.Total, first.Truncated)
	}
	rows, pages, first = count(serverapi.DatastoreQuery{Account: "7"})
	if rows != 1 || pages != 3 || len(first.Entries) != 0 || first.Next != n+1-view.MaxScanned {
		t.Errorf("account 7: %d rows in %d pages, the first went down to %d", rows, pages, first.Next)
	}
	var d serverapi.ServerDatastore
	id := ledger.TransferID{7: 3}
	b.admin(b.leader(1), wire.AdminDatastore, serverapi.DatastoreQuery{ID: id.String()}, &d)
	if d.Total != 1 || len(d.Entries) != 1 || d.Next != 0 {
		t.Errorf("rows of one transfer: %+v", d)
	}
	index := d.Entries[0].Index
	b.admin(b.leader(1), wire.AdminDatastore, serverapi.DatastoreQuery{Limit: 1, From: index + 1}, &d)
	if d.FirstIndex != index+1 || d.Total != n-wire.MaxBatch || d.Truncated != d.Total-1 {
		t.Errorf("from index %d: first %d, total %d", index+1, d.FirstIndex, d.Total)
	}
}
