package view

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

func (b *feeBank) eventPage(q query.EventsArgs) []byte {
	answer, err := b.Events(q)
	if scan, ok := answer.(*Scan); ok {
		scan.Run(b.State.Archive())
		answer, err = scan.Answer(&b.View)
	}
	require.NoError(b.t, err)
	return Encode(answer)
}

// pageSizes reads all events in the largest pages.
func (b *feeBank) pageSizes(encoding serverapi.EventEncoding, types ...string) (sizes []int) {
	q := query.EventsArgs{Cursor: "0", Limit: 1 << 31, Types: types, Encoding: encoding}
	for more := true; more; {
		var page serverapi.Events
		body := b.eventPage(q)
		err := page.UnmarshalBinary(body)
		require.NoError(b.t, err, "a page of %d bytes", len(body))
		require.LessOrEqual(b.t, len(body), serverapi.EventPageBytes(serverapi.BulkEvents)+8<<10, "a page of %d bytes", len(body))
		sizes = append(sizes, len(page.Entries))
		q.Cursor, more = fmt.Sprint(page.Next), page.More
	}
	return sizes
}

func TestPagesEndAtTheirNumberOfEvents(t *testing.T) {
	b := newFeeBank(t, 1200)
	b.pay(1, 16_100)
	require.Equal(t, []int{16_000, 100}, b.pageSizes(serverapi.CompactEvents))

	// A page that lists opened accounts is shorter.
	got := b.pageSizes(serverapi.CompactEvents, serverapi.EventCommitted, serverapi.EventAccountOpened)
	require.Equal(t, []int{1000, 16_000, 301}, got)
}

func TestPagesEndAtTheirSize(t *testing.T) {
	b := newFeeBank(t, 2)
	for i := range 800 {
		x := ledger.Transfer{ID: ledger.TransferID{1, byte(i >> 8), byte(i)}, Debit: b.customers[0], Credit: b.customers[1], Amount: ledger.Units(1)}
		b.apply(ledger.Command{Kind: ledger.CmdTransfer, Records: ledger.Operation{x.Record()}.WithText(strings.Repeat("<", ledger.MaxText))})
	}
	got := b.pageSizes("")
	require.Len(t, got, 2)
	require.Equal(t, 800, got[0]+got[1])

	// Up to this limit, a page ends at 2 MiB.
	require.LessOrEqual(t, len(b.eventPage(query.EventsArgs{Cursor: "0", Limit: 8000})), 2<<20+8<<10)
}

// BenchmarkEventPage builds and decodes 1,000 payments, each with a fee and a reference.
func BenchmarkEventPage(b *testing.B) {
	bank := newFeeBank(b, 10)
	bank.pay(1, serverapi.PageEvents)
	for _, encoding := range []serverapi.EventEncoding{"json", serverapi.CompactEvents} {
		q := query.EventsArgs{Cursor: "0", Limit: serverapi.PageEvents, Encoding: encoding}
		body := bank.eventPage(q)
		b.Run("build/"+string(encoding), func(b *testing.B) {
			for b.Loop() {
				bank.eventPage(q)
			}
			b.ReportMetric(float64(len(body)), "B/page")
		})
		b.Run("decode/"+string(encoding), func(b *testing.B) {
			for b.Loop() {
				if err := new(serverapi.Events).UnmarshalBinary(body); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
