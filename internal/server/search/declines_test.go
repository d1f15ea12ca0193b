package search

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
)

// decline records a hold of mia for books as declined.
func (b *testBank) decline(text string) uint64 {
	hold := ledger.Transfer{ID: ledger.TransferID{1}, Kind: ledger.KindHold, Debit: mia, Credit: books, Amount: ledger.Units(1), Currency: eur}
	row := ledger.Row{Kind: ledger.RowIntra, State: ledger.Aborted, Reason: ledger.ReasonNoDebits}
	return b.write(row, ledger.Operation{hold.Record()}.WithText(text))
}

// refuse records a transfer as declined, within the shard or by its vote.
func (b *testBank) refuse(kind ledger.RowKind, text string, legs ...leg) uint64 {
	return b.write(ledger.Row{Kind: kind, State: ledger.Aborted, Reason: ledger.ReasonNoDebits}, b.operation(text, legs...))
}

func TestTheErasedWordsOfADeclineAreSwept(t *testing.T) {
	b := newTestBank(t)
	hold := b.decline("pharmacy")
	transfer := b.refuse(ledger.RowPrepare, "pharmacy", leg{hotel, mia, 1})
	b.flush()

	// proposed reports whether the index has a candidate for the word, whose row is then read.
	proposed := func() bool {
		before := b.history.reads
		b.search(serverapi.SearchQuery{Holds: true, Declined: true, Text: "pharmacy"})
		b.search(serverapi.SearchQuery{Declined: true, Text: "pharmacy"})
		return b.history.reads > before
	}
	b.erase(hold)
	b.erase(transfer)
	b.flush()
	require.True(t, proposed(), "the index lacks the word before the sweep")
	err := b.index.db.sweep(t.Context())
	require.NoError(t, err)
	require.False(t, proposed(), "the index still has the word")
}

func TestAnIndexFromBeforeDeclinesIsRebuilt(t *testing.T) {
	b := newTestBank(t)
	row := b.refuse(ledger.RowIntra, "", leg{mia, books, 1})
	b.catchUp()
	b.index.change(func() { // as release 0.5.0 stores it
		b.index.open.postQueued()
		b.index.open.lists[declinedTransferList] = run{}
		b.index.db.header[0] = 7
	})
	b.flush()
	b.restart()
	require.Equal(t, []uint64{row}, b.search(serverapi.SearchQuery{Declined: true}))
}

func TestDeclinedTransfersAreFoundByTheirPayers(t *testing.T) {
	b := newTestBank(t)
	hold := b.decline("")
	b.pay("", leg{mia, books, 1})
	order := b.refuse(ledger.RowIntra, "", leg{books, noah, 1}, leg{mia, books, 10})
	shared := b.refuse(ledger.RowPrepare, "", leg{hotel, books, 5}, leg{noah, books, 5})
	b.vote("", leg{mia, hotel, 1})
	for _, c := range []struct {
		query serverapi.SearchQuery
		want  []uint64
	}{
		{serverapi.SearchQuery{}, []uint64{shared, order}},
		{serverapi.SearchQuery{Holds: true}, []uint64{hold}},
		{serverapi.SearchQuery{Account: uint64(mia)}, []uint64{order}},
		{serverapi.SearchQuery{Account: uint64(books)}, nil},
		{serverapi.SearchQuery{Account: uint64(hotel)}, []uint64{shared}},
		{serverapi.SearchQuery{Series: noah.Series()}, []uint64{shared}},
		{serverapi.SearchQuery{Series: noah.Series(), Account: uint64(hotel)}, nil},
		{serverapi.SearchQuery{Series: books.Series(), Accounts: []uint64{uint64(books)}}, nil},
		{serverapi.SearchQuery{FromNs: b.nowNs}, nil},
	} {
		c.query.Declined = true
		require.Equal(t, c.want, b.search(c.query), "%+v", c.query)
	}
}
